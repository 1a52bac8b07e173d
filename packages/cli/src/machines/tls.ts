/** Decides where the certificates of a cluster come from, and gets one for each machine. It writes nothing. */
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { UsageError } from '../program/failure.ts'
import { readCa } from '../remote/trust.ts'
import { bestFor, type Credentials, createCa, isDue, issue, readCredentials, savedCredentials } from './certificates.ts'
import { CA_FILE, type Place } from './machines-file.ts'

export const CA_KEY_FILE = 'ca.key'
const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory'

export interface TlsChoice {
  /** The values of `--tls`, with the paths among them resolved. */
  readonly given: readonly string[]
  /** The path in `--ca`. */
  readonly ca: string | undefined
  /** What an earlier run has chosen. */
  readonly before: string | undefined
}

export interface Tls {
  /** As in `Machines`. */
  readonly tls: string
  /** The certificate that clients must trust, in PEM. */
  readonly ca: string | undefined
  /** Present if this run has created the CA. */
  readonly newCa?: Credentials | undefined
  /** By the name of the machine. Empty with ACME. */
  readonly credentials: ReadonlyMap<string, Credentials>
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
  const savedCa = existsSync(caPath) ? readCa(caPath) : undefined
  const savedAt = ({ name }: Place): readonly Credentials[] =>
    savedCredentials(join(folder, name, 'config/tls.pem'), join(folder, name, 'config/tls.key'))
  if (tls === 'own') {
    if (choice.ca !== undefined)
      throw new UsageError('--ca names the CA of your own files or ACME server; pass --tls too.')
    return fromOwnCa(folder, places, { savedCa, savedAt, nowMs })
  }
  const ca = choice.ca === undefined ? savedCa : readCa(choice.ca)
  if (tls !== 'files') return { tls, ca, credentials: new Map() }
  const given = readCredentials(choice.given)
  const credentialsOf = (place: Place): Credentials => {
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
  return { tls, ca, credentials }
}

interface OwnInit {
  readonly savedCa: string | undefined
  readonly savedAt: (place: Place) => readonly Credentials[]
  readonly nowMs: number
}

const fromOwnCa = async (
  folder: string,
  places: readonly Place[],
  { savedCa, savedAt, nowMs }: OwnInit,
): Promise<Tls> => {
  const keyPath = join(folder, CA_KEY_FILE)
  const newCa = savedCa === undefined ? await createCa(basename(folder), nowMs) : undefined
  const signer = newCa ?? savedCredentials(join(folder, CA_FILE), keyPath)[0]
  const ca = savedCa ?? String(newCa?.chain[0])
  const credentials = new Map<string, Credentials>()
  for (const place of places) {
    const ofThisCa = savedAt(place).filter(({ chain: [one] }) => one.verify(new X509Certificate(ca).publicKey))
    const saved = bestFor(place.host, ofThisCa, nowMs)
    const isKept = saved !== undefined && (signer === undefined || !isDue(saved, nowMs))
    const found = isKept ? saved : signer && (await issue(signer, place.host, nowMs))
    if (found === undefined)
      throw new UsageError(
        `a certificate for ${place.host} needs the key of the CA; put it back at ${keyPath}. If it is lost, delete ${CA_FILE}, and give all clients the new one.`,
      )
    credentials.set(place.name, found)
  }
  return { tls: 'own', ca, newCa, credentials }
}
