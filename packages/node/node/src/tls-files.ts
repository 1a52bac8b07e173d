/**
 * Certificate of the API, and its key if the node serves HTTPS itself. Renewed files are loaded without a restart,
 * because many certificates are valid for a few weeks only.
 */
import { createHash, createPrivateKey, X509Certificate } from 'node:crypto'
import { unwatchFile, watchFile } from 'node:fs'
import { createSecureContext } from 'node:tls'
import type { Log } from '@rollcall/core'
import type { TlsCredentials, TlsSource } from '@rollcall/http'
import { decodeText, readInputFile } from '@rollcall/identity/node'
import type { Config } from './config/index.ts'

type Files = Pick<Config['http'], 'tlsCertificateFile' | 'tlsKeyFile'>
type Content = Pick<TlsFiles, 'spkiFingerprint' | 'credentials' | 'validity'>

/**
 * Reads the configured files. Returns undefined if there are none. @throws Error if a file is invalid, or if the key is
 * not that of the certificate.
 */
export const openTls = (http: Files, log: Log): TlsFiles | undefined => {
  if (http.tlsCertificateFile !== '') return new TlsFiles(http, log)
  if (http.tlsKeyFile !== '') throw new Error('http.tls_key_file needs the certificate of this key')
  return undefined
}

export class TlsFiles implements TlsSource {
  /** Names the renewed files while they cannot be used. */
  failure: string | undefined
  readonly #files: Files
  readonly #log: Log
  #current: Content

  constructor(files: Files, log: Log) {
    this.#files = files
    this.#log = log
    this.#current = read(files)
  }

  get spkiFingerprint(): string {
    return this.#current.spkiFingerprint
  }

  get credentials(): TlsCredentials | undefined {
    return this.#current.credentials
  }

  get validity(): { readonly fromMs: number; readonly toMs: number } {
    return this.#current.validity
  }

  onRenewed(listener: () => void): () => void {
    const file = this.#files.tlsCertificateFile
    const reload = (): void => {
      try {
        this.#current = read(this.#files)
      } catch (error) {
        // The other file may follow in a moment.
        this.#log.warn('invalid TLS certificate or key; keeping the previous one', { file, error })
        this.failure = `the new TLS certificate ${file} or its key, and keeps the previous one`
        return
      }
      this.failure = undefined
      this.#log.info('TLS certificate reloaded', { file })
      listener()
    }
    // Polls the files, because certificates are often symbolic links, which `watch` does not follow.
    const files = [file, this.#files.tlsKeyFile].filter((path) => path !== '')
    for (const path of files) watchFile(path, { persistent: false }, reload)
    return () => {
      for (const path of files) unwatchFile(path, reload)
    }
  }
}

/** Comments in PEM files may have any encoding. */
const readPem = (path: string): string => decodeText(readInputFile(path), { fatal: false }) ?? ''

const read = ({ tlsCertificateFile, tlsKeyFile }: Files): Content => {
  const cert = readPem(tlsCertificateFile)
  const spkiFingerprint = parsed(tlsCertificateFile, 'a certificate', () => spkiFingerprintOf(cert))
  const certificate = new X509Certificate(cert)
  const validity = { fromMs: certificate.validFromDate.getTime(), toMs: certificate.validToDate.getTime() }
  if (tlsKeyFile === '') return { spkiFingerprint, validity, credentials: undefined }
  const credentials = { cert, key: readPem(tlsKeyFile) }
  const key = parsed(tlsKeyFile, 'a private key without a password', () => createPrivateKey(credentials.key))
  if (!certificate.checkPrivateKey(key)) throw new Error(`${tlsKeyFile} is not the key of ${tlsCertificateFile}`)
  // Parses the rest of the chain.
  createSecureContext(credentials)
  return { spkiFingerprint, validity, credentials }
}

/** @throws Error that names the file, because the errors of OpenSSL do not. */
const parsed = <T>(path: string, what: string, parse: () => T): T => {
  try {
    return parse()
  } catch (error) {
    throw new Error(`${path} is not ${what} in PEM format`, { cause: error })
  }
}

/** Returns `sha256:` and the hexadecimal hash of the SubjectPublicKeyInfo (RFC 7469 §2.4). */
export const spkiFingerprintOf = (cert: string): string => {
  const spki = new X509Certificate(cert).publicKey.export({ format: 'der', type: 'spki' })
  return `sha256:${createHash('sha256').update(spki).digest('hex')}`
}
