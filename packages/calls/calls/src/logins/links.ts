/** The addresses at which people connect their accounts (R15). */
import { type CatalogService, type EntityView, titleOf } from '@rollcall/core'
import { CALLBACK_PATH, cutText } from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'

const NAME_CHARS_MAX = 60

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
