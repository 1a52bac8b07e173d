/** The addresses at which people connect their accounts, and the refusal that names one (R15). */
import { type CatalogService, type EntityView, isRouted, type Principal, titleOf } from '@rollcall/core'
import { beforeSending, CALLBACK_PATH, cutText, type Failure, fail, quoteText, type Result } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import type { Dispatcher } from '../sending/dispatch.ts'

const NAME_CHARS_MAX = 60
const WATCHERS_MAX = 3

/** Never that of a request: whoever chose the redirect URI would get the code of a person to whom they forward the provider's page. */
const baseOf = ({ config, info }: CallsHost): string => (config.http.dashboardUrl || info.url).replace(/\/+$/, '')

export const redirectUriOf = (host: CallsHost): string => baseOf(host) + CALLBACK_PATH

/** It is no ticket, and connects whoever opens it. @param subject only lets the page warn another visitor. */
export const loginLinkOf = (host: CallsHost, service: CatalogService, subject?: string): string => {
  const query = new URLSearchParams({ service: titleOf(service), ...(subject && { for: subject }) })
  return `${baseOf(host)}/connections?${query.toString().replaceAll('%2F', '/')}`
}

export const asksForLogin = ({ record }: EntityView): boolean => record.profile.callable?.login !== undefined

export const watcherNameOf = ({ id, record }: EntityView): string =>
  cutText(record.profile.observedBy ?? id, NAME_CHARS_MAX)

/** The link goes as text, because not every editor shows a URL that a server asks it to open. */
export const withLoginLink = <R extends Result<unknown>>(
  host: CallsHost,
  dispatcher: Dispatcher,
  { caller, service }: { readonly caller: Principal; readonly service: CatalogService },
  result: R,
): R | Failure => {
  if (result.ok || result.code !== 'login_required') return result
  const entities = host.registry.catalog.entities(service.id).filter(asksForLogin)
  const isHere = (entity: EntityView): boolean => isRouted(entity) && dispatcher.isConnected(entity)
  const lost = [...new Set(entities.filter((entity) => !isHere(entity)).map(watcherNameOf))].slice(0, WATCHERS_MAX)
  const isShared = entities.some(({ record }) => record.profile.callable?.login === 'shared')
  const [title, url] = [titleOf(service), loginLinkOf(host, service, isShared ? undefined : caller.subject)]
  const who = caller.note ? `${quoteText(caller.note)} (${caller.subject})` : caller.subject
  const sentences = [
    `${title} needs a login: ${result.message}`,
    lost.length > 0 &&
      `A login stays at the watcher where it was made, and one at ${lost.join(' or ')} cannot be reached now`,
    isShared
      ? `A member of its team can open ${url} or run \`rollcall login ${title}\``
      : `To connect as ${who}, open ${url} or run \`rollcall login ${title}\` with the same token`,
    beforeSending(result).ran === 'no' && 'Then repeat the call, which has not run',
  ]
  return fail(result.code, sentences.filter(Boolean).join('. '), { ...result.details, url, caller: caller.subject })
}
