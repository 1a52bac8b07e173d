/** Decides where the certificates of a cluster come from, and gets one for each machine. It writes nothing. */

import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { getCACertificates } from 'node:tls'
import { CA_FILE, type Place, readCas } from '@rollcall/connection'
import { UsageError } from '@rollcall/terminal'
import {
  bestFor,
  type Certified,
  type Credentials,
  createCa,
  deliveredCertificate,
  isDue,
  isOwnCa,
  issue,
  readCredentials,
  savedCredentials,
} from './certificates.ts'

export const CA_KEY_FILE = 'ca.key'
const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory'

export interface TlsChoice {
  /** The values of `--tls`, with the paths among them resolved. */
  readonly given: readonly string[]
  /** The path in `--ca`. */
  readonly ca: string | undefined
  /** What an earlier run has chosen. */
  readonly before: string | undefined
  /** The machines are lost, and with them the keys that only they had. */
  readonly isRestore: boolean
}

export interface Tls {
  /** As in `Machines`. */
  readonly tls: string
  /** The certificates that clients must trust, in PEM. */
  readonly ca: string | undefined
  /** `ca` has gained a certificate. It loses none, because machines change theirs one at a time. */
  readonly isCaChanged?: boolean
  /** Caddy must trust `ca` for the directory, in place of the public CAs. */
  readonly hasPrivateAcme?: boolean
  /** This run has chosen another ACME directory, which must reach port 80. */
  readonly isAcmeNew?: boolean
  /** Present if this run has created the CA. */
  readonly newCa?: Credentials | undefined
  /** By the name of the machine. Empty with ACME. */
  readonly credentials: ReadonlyMap<string, Certified>
}

export const isFileOfTls = (value: string): boolean => !/^(?:own$|acme$|https:\/\/)/i.test(value)

export const acmeOf = (tls: string): string | undefined => (tls.startsWith('https:') ? tls : undefined)

const sourceOf = ({ given, before = 'own' }: TlsChoice): string => {
  const [word] = given.filter((value) => !isFileOfTls(value))
  if (word === undefined) return given.length > 0 ? 'files' : before
  if (given.length > 1) throw new UsageError(`--tls ${word} excludes other values of --tls.`)
  return { own: 'own', acme: LETS_ENCRYPT }[word.toLowerCase()] ?? URL.parse(word)?.href ?? invalid(word)
}

const invalid = (word: string): never => {
  throw new UsageError(`invalid --tls ${word}: expected the URL of an ACME directory.`)
}

/** @throws UsageError if a machine would have no certificate. */
export const planTls = async (
  folder: string,
  places: readonly Place[],
  choice: TlsChoice,
  nowMs: number,
): Promise<Tls> => {
  const tls = sourceOf(choice)
  const caPath = join(folder, CA_FILE)
  const savedCas = existsSync(caPath) ? readCas(caPath) : []
  const savedAt = ({ name }: Place): readonly Certified[] => {
    const paths = [join(folder, name, 'config/tls.pem'), join(folder, name, 'config/tls.key')] as const
    return [...savedCredentials(...paths), ...(choice.isRestore ? [] : deliveredCertificate(...paths))]
  }
  if (tls === 'own') {
    if (choice.ca !== undefined)
      throw new UsageError('--ca names the CA of your own files or ACME server; pass --tls too.')
    return fromOwnCa(folder, places, { savedCas, savedAt, nowMs })
  }
  const added = (choice.ca === undefined ? [] : readCas(choice.ca)).filter(
    (one) => !savedCas.some(({ raw }) => raw.equals(one.raw)),
  )
  const cas = [...savedCas, ...added]
  const trust = { tls, ca: cas.join('') || undefined, isCaChanged: added.length > 0 }
  const hasPrivateAcme = tls !== LETS_ENCRYPT && !cas.every(isOwnCa)
  if (tls !== 'files') return { ...trust, hasPrivateAcme, isAcmeNew: tls !== choice.before, credentials: new Map() }
  const given = readCredentials(choice.given)
  const credentialsOf = (place: Place): Certified => {
    const found =
      bestFor(place.host, given, nowMs) ??
      (choice.before === 'files' ? bestFor(place.host, savedAt(place), nowMs) : undefined)
    if (found !== undefined) return found
    throw new UsageError(
      `no valid certificate for ${place.host} was given together with its key; pass both files as --tls.`,
    )
  }
  const credentials = new Map(places.map((place) => [place.name, credentialsOf(place)]))
  if (choice.given.length > 0 && !given.some((one) => [...credentials.values()].includes(one)))
    throw new UsageError('the files in --tls have no valid certificate for any machine together with its key.')
  const roots = [...cas, ...getCACertificates('default').map((pem) => new X509Certificate(pem))]
  for (const [name, { chain }] of credentials)
    if (!chain.some((one) => roots.some((root) => one.checkIssued(root) || one.raw.equals(root.raw))))
      throw new UsageError(
        `clients would not trust the certificate of ${name}. Pass its intermediate certificates as --tls too, and a private CA as --ca.`,
      )
  return { ...trust, credentials }
}

interface OwnInit {
  readonly savedCas: readonly X509Certificate[]
  readonly savedAt: (place: Place) => readonly Certified[]
  readonly nowMs: number
}

const fromOwnCa = async (
  folder: string,
  places: readonly Place[],
  { savedCas, savedAt, nowMs }: OwnInit,
): Promise<Tls> => {
  const keyPath = join(folder, CA_KEY_FILE)
  const newCa = savedCas.some(isOwnCa) ? undefined : await createCa(basename(folder), nowMs)
  const signer = newCa ?? savedCredentials(join(folder, CA_FILE), keyPath)[0]
  const cas = [...savedCas, ...(newCa?.chain ?? [])]
  const credentials = new Map<string, Certified>()
  for (const place of places) {
    const ofThisCa = savedAt(place).filter(({ chain: [one] }) =>
      cas.some((ca) => isOwnCa(ca) && one.verify(ca.publicKey)),
    )
    const saved = bestFor(place.host, ofThisCa, nowMs)
    const isKept = saved !== undefined && (signer === undefined || !isDue(saved, nowMs))
    const found = isKept ? saved : signer && (await issue(signer, place.host, nowMs))
    if (found === undefined)
      throw new UsageError(
        `a certificate for ${place.host} needs the key of the CA; put it back at ${keyPath}. If it is lost, delete ${CA_FILE}, and give all clients the new one.`,
      )
    credentials.set(place.name, found)
  }
  return { tls: 'own', ca: cas.join(''), isCaChanged: newCa !== undefined, newCa, credentials }
}
