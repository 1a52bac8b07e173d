/** Takes the secrets and the private address of an owner out of texts that others get. */
import type { Failure } from '@rollcall/protocol'
import { dialable, hideSecrets, namedSecrets, publishable } from '@rollcall/upstream'
import type { ServedTarget } from './types.ts'

export const withoutOwnersSecrets = (text: string, target: ServedTarget): string => {
  const { secrets = [], command, env } = target
  return withoutAddress(hideSecrets(text, [...secrets, ...namedSecrets(command, env)]), target)
}

export const published = (failure: Failure, target: ServedTarget): Failure => ({
  ...failure,
  message: publishable(withoutOwnersSecrets(failure.message, target), target),
})

/** Causes are published, and the path of a private address may be a secret. */
export const withoutAddress = (text: string, { address, check, fields, self, callable }: ServedTarget): string => {
  const urls = self === undefined ? [address, typeof check === 'object' ? check.url : undefined] : []
  const hidden = urls.flatMap((url) => (url === undefined || url === fields.entity_url ? [] : [new URL(dialable(url))]))
  // A cause may have only the start of a long URL, a redirect may repeat the path, and a server may quote it alone.
  const rest = text.replace(/(?<=\/\/([^\s/]+))\/\S+/g, (path, host: string) =>
    hidden.some((url) => isLike(url, host, path)) ? '/…' : path,
  )
  const shown = hidden.reduce((all, { pathname }) => (pathname.length > 1 ? all.replaceAll(pathname, '/…') : all), rest)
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
