/** The refusal that tells a caller where to connect an account (R15). */
import { type CatalogService, type EntityView, isRouted, type Principal, titleOf } from '@rollcall/core'
import { beforeSending, type Failure, fail, quoteText, type Result } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import { asksForLogin, loginLinkOf, watcherNameOf } from '../logins/links.ts'
import type { Dispatcher } from './dispatch.ts'

const WATCHERS_MAX = 3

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
