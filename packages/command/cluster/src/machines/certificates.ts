/** Finds the TLS certificate of each machine: among the operator's files, or from a CA of the cluster's own. */
import 'reflect-metadata'
import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import * as x509 from '@peculiar/x509'
import { certificatesIn, readPemBlocks } from '@rollcall/connection'
import { UsageError } from '@rollcall/terminal'

export interface Certified {
  /** The certificate, followed by those of its intermediate CAs. */
  readonly chain: readonly [X509Certificate, ...X509Certificate[]]
  /** Absent once the key has moved to its machine. */
  readonly key?: KeyObject
}

export interface Credentials extends Certified {
  readonly key: KeyObject
}

const DAY_MS = 86_400_000
/** Apple's systems refuse a certificate that lasts more than 825 days, also from a private CA. */
export const LIFETIME_MS = 820 * DAY_MS
const RENEWAL_MS = 365 * DAY_MS
const CA_LIFETIME_MS = 30 * 365 * DAY_MS
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const SPKI = { type: 'spki', format: 'der' } as const
const PKCS8 = { type: 'pkcs8', format: 'der' } as const

export const pemOfKey = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' }).toString()

/** Returns each certificate in these files whose key is in one of them too. @throws UsageError if a file is unusable. */
export const readCredentials = (paths: readonly string[]): readonly Credentials[] => {
  const files = paths.map((path) => ({ path, blocks: readPemBlocks(path) }))
  const certificates = files.flatMap(({ path, blocks }) => certificatesIn(path, blocks))
  const keys = files.flatMap(({ path, blocks }) => blocks.filter(isKey).map((block) => keyOf(path, block)))
  const issuersOf = (certificate: X509Certificate, others: readonly X509Certificate[]): X509Certificate[] => {
    const rest = others.filter(({ subject }) => subject !== certificate.subject)
    const issuer = rest.find((one) => certificate.checkIssued(one))
    return issuer === undefined ? [] : [issuer, ...issuersOf(issuer, rest)]
  }
  return certificates.flatMap((certificate): Credentials[] => {
    const key = keys.find((one) => certificate.checkPrivateKey(one))
    return key === undefined ? [] : [{ chain: [certificate, ...issuersOf(certificate, certificates)], key }]
  })
}

const isKey = (block: string): boolean => /^-----BEGIN [A-Z ]*PRIVATE KEY/.test(block)

const keyOf = (path: string, block: string): KeyObject => {
  try {
    return createPrivateKey(block)
  } catch {
    throw new UsageError(`the key in ${path} is damaged, or has a password. Nodes need one without a password.`)
  }
}

/** Like `readCredentials`, for files that an earlier run may have written. */
export const savedCredentials = (...paths: readonly string[]): readonly Credentials[] =>
  paths.every((path) => existsSync(path)) ? readCredentials(paths) : []

/** Returns the certificate of an earlier run whose key has since moved to its machine. */
export const deliveredCertificate = (path: string, keyPath: string): readonly Certified[] => {
  if (!existsSync(path) || existsSync(keyPath)) return []
  const [own, ...issuers] = certificatesIn(path, readPemBlocks(path))
  return own === undefined ? [] : [{ chain: [own, ...issuers] }]
}

export const endOf = ({ chain: [certificate] }: Certified): Date => certificate.validToDate

/** Returns the one for this host that lasts longest, unless it has expired. */
export const bestFor = (host: string, candidates: readonly Certified[], nowMs: number): Certified | undefined =>
  candidates
    .filter(({ chain: [one] }) => (isIP(host) ? one.checkIP(host) : one.checkHost(host)) !== undefined)
    .filter((one) => endOf(one).getTime() > nowMs)
    .sort((one, other) => endOf(other).getTime() - endOf(one).getTime())[0]

export const isDue = (credentials: Certified, nowMs: number): boolean =>
  endOf(credentials).getTime() - nowMs < RENEWAL_MS

const CA_NAME = 'CA of the rollcall cluster'

export const isOwnCa = ({ subject }: X509Certificate): boolean => subject.startsWith(`CN=${CA_NAME} `)

export const createCa = (name: string, nowMs: number): Promise<Credentials> =>
  create(`${CA_NAME} ${name}`, undefined, { nowMs, lifetimeMs: CA_LIFETIME_MS }, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ])

export const issue = (ca: Credentials, host: string, nowMs: number): Promise<Credentials> =>
  create(host, ca, { nowMs, lifetimeMs: LIFETIME_MS }, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.SubjectAlternativeNameExtension([{ type: isIP(host) ? 'ip' : 'dns', value: host }]),
  ])

/** The longest common name that X.509 allows. Clients compare only the alternative name. */
const NAME_CHARS_MAX = 64

const create = async (
  name: string,
  ca: Credentials | undefined,
  { nowMs, lifetimeMs }: { readonly nowMs: number; readonly lifetimeMs: number },
  extensions: readonly x509.Extension[],
): Promise<Credentials> => {
  const { privateKey: key, publicKey: own } = generateKeyPairSync('ec', ALGORITHM)
  const publicKey = own.export(SPKI)
  const signer = ca?.chain[0].publicKey.export(SPKI) ?? publicKey
  const subject = [{ CN: [name.slice(0, NAME_CHARS_MAX)] }]
  const made = await x509.X509CertificateGenerator.create({
    subject,
    issuer: ca === undefined ? subject : new x509.X509Certificate(ca.chain[0].toString()).subjectName,
    // For clients whose clock is behind.
    notBefore: new Date(nowMs - DAY_MS),
    notAfter: new Date(nowMs + lifetimeMs),
    publicKey,
    signingKey: await crypto.subtle.importKey('pkcs8', (ca?.key ?? key).export(PKCS8), ALGORITHM, false, ['sign']),
    signingAlgorithm: ALGORITHM,
    // Python demands both identifiers.
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(signer),
    ],
  })
  return { chain: [new X509Certificate(made.toString('pem'))], key }
}
