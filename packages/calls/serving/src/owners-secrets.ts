/** Takes the secrets and the private address of an owner out of texts that others get. */
import type { Failure, Frame } from '@rollcall/protocol'
import {
  dialable,
  headerSecrets,
  hiddenInUrl,
  hideSecrets,
  namedSecrets,
  programKeys,
  publishable,
} from '@rollcall/upstream'
import type { ServedTarget } from './types.ts'

const knownKeys = new WeakMap<ServedTarget, readonly string[]>()

/** Returns the secrets that no answer may have. Errors and descriptions can spare more, such as the paths in a command. */
export const keysOf = (target: ServedTarget): readonly string[] =>
  knownKeys.getOrInsertComputed(target, ({ command, env = {}, secrets = [] }) =>
    command === undefined ? secrets : [...new Set(programKeys(command, env))],
  )

/** Every frame passes here on its way to a caller, whatever the kind of its server, and whether it is a result, an error or a notice. */
export const frameWithout = (keys: readonly string[], frame: Frame): Frame => {
  if (keys.length === 0) return frame
  const { body, ...fields } = frame
  const hidden = (piece: string): string => hideSecrets(piece, keys)
  return { ...valueWithout(keys, fields), body: typeof body === 'string' ? hidden(body) : body?.map(hidden) }
}

/** The mark is in ASCII, because the value may have HTTP headers. */
const valueWithout = <T extends object>(keys: readonly string[], value: T): T => {
  const text = JSON.stringify(value)
  const shown = hideSecrets(text, keys, '...')
  return shown === text ? value : JSON.parse(shown)
}

export const withoutOwnersSecrets = (text: string, target: ServedTarget): string => {
  const { secrets = [], command, env } = target
  return withoutAddress(hideSecrets(text, [...secrets, ...keysOf(target), ...namedSecrets(command, env)]), target)
}

export const published = <F extends Failure>(failure: F, target: ServedTarget): F => ({
  ...failure,
  ...(failure.details && { details: valueWithout(keysOf(target), failure.details) }),
  message: publishable(withoutOwnersSecrets(failure.message, target), target),
})

/** Causes are published, and the path or the query of a private address may be a secret. */
export const withoutAddress = (text: string, { address, check, fields, callable }: ServedTarget): string => {
  const listed = fields.entity_url && URL.canParse(fields.entity_url) ? new URL(dialable(fields.entity_url)) : undefined
  const urls = [address, typeof check === 'object' ? check.url : undefined].flatMap((url) =>
    url === undefined || url === fields.entity_url ? [] : [url],
  )
  const hidden = urls
    .map((url) => new URL(dialable(url)))
    .filter(({ origin, pathname }) => origin !== listed?.origin || pathname !== listed.pathname)
  // A cause may have only the start of a long URL, a redirect may repeat the path, and a server may quote it alone.
  const rest = text.replace(/(?<=\/\/([^\s/]+))\/\S+/g, (path, host: string) =>
    hidden.some((url) => isLike(url, host, path)) ? '/…' : path,
  )
  const shown = hideSecrets(
    hidden.reduce((all, { pathname }) => (pathname.length > 1 ? all.replaceAll(pathname, '/…') : all), rest),
    urls.flatMap(hiddenInUrl),
  )
  return callable === undefined || fields.entity_url ? shown : hidden.reduce(withoutHost, shown)
}

/** For an owner who lists no URL, so that nobody calls around the rules. Errors of the system name the address after their code. */
const withoutHost = (text: string, { origin, host, hostname }: URL): string =>
  [`${origin}/…`, origin, `//${host}`, ...(host === hostname ? [] : [host]), `Host: ${hostname}`]
    .reduce((all, form) => all.replaceAll(form, 'its address'), text)
    .replace(/\b((?:connect|getaddrinfo|read|write) E[A-Z_]+) (?:its address|[^\s,;]+)/g, '$1')

const isLike = ({ hostname, port, pathname }: URL, host: string, path: string): boolean =>
  (host.toLowerCase().startsWith(hostname) && host.endsWith(port)) ||
  (pathname.length > 1 && path.includes(pathname.slice(0, 8)))

/** Shorter values of headers, such as `1` or `true`, would hide ordinary words. */
const SECRET_CHARS_MIN = 8

/** An error may quote the request of the watcher, with the owner's login. */
export const cleanText = (text: string, offer: ServedTarget): string =>
  hideSecrets(
    withoutOwnersSecrets(text, offer),
    headerSecrets(offer.headers).filter(({ length }) => length >= SECRET_CHARS_MIN),
  )
