/** Takes the secrets and the private address of an owner out of texts that others get. */
import type { Failure } from '@rollcall/protocol'
import { dialable, hiddenInUrl, hideSecrets, namedSecrets, publishable } from '@rollcall/upstream'
import type { ServedTarget } from './types.ts'

export const withoutOwnersSecrets = (text: string, target: ServedTarget): string => {
  const { secrets = [], command, env } = target
  return withoutAddress(hideSecrets(text, [...secrets, ...namedSecrets(command, env)]), target)
}

export const published = <F extends Failure>(failure: F, target: ServedTarget): F => ({
  ...failure,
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
