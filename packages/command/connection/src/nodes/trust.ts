/** The certificate authority of a cluster, which its context names. */
import { X509Certificate } from 'node:crypto'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { decodeText, readInputFile } from '@rollcall/identity/node'
import { UsageError } from '@rollcall/terminal'

const trusted = new Set<string>()

/** Trusts it beside the usual authorities, for all later connections of this process. */
export const trustCa = (pem: string): void => {
  if (trusted.has(pem)) return
  trusted.add(pem)
  setDefaultCACertificates([...getCACertificates('default'), ...(pem.match(PEM_BLOCK) ?? [])])
}

const PEM_BLOCK = /-----BEGIN ([A-Z ]+)-----.*?-----END \1-----/gs

/** Returns the certificates and keys in a file, without the comments between them. @throws UsageError if it has none. */
export const readPemBlocks = (path: string): readonly string[] => {
  let text: string
  try {
    text = decodeText(readInputFile(path), { fatal: false }) ?? ''
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${error instanceof Error ? error.message : error}`)
  }
  const blocks = text.match(PEM_BLOCK)?.map((block) => `${block.replace(/\s*[\r\n]\s*/g, '\n')}\n`)
  if (blocks === undefined) throw new UsageError(`${path} is not in PEM format: it has no line -----BEGIN …-----.`)
  return blocks
}

/** @throws UsageError */
export const certificatesIn = (path: string, blocks: readonly string[]): readonly X509Certificate[] =>
  blocks
    .filter((block) => block.startsWith('-----BEGIN CERTIFICATE-----'))
    .map((block) => {
      try {
        return new X509Certificate(block)
      } catch {
        throw new UsageError(`${path} has a certificate that is damaged or incomplete.`)
      }
    })

/** Returns only the certificates of a file, because a key beside them must not be passed on. @throws UsageError */
export const readCas = (path: string): readonly X509Certificate[] => {
  const certificates = certificatesIn(path, readPemBlocks(path))
  if (certificates.length === 0) throw new UsageError(`${path} has no certificate; expected that of a CA, not its key.`)
  return certificates
}
