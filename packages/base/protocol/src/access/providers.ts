/** The habits of large identity providers, for the watcher and for `rollcall login`. */

type Parameters = Readonly<Record<string, string>>

/** Providers are known by the path of their login page, which is the same in all their clouds. */
export const isEntra = (authorizationEndpoint = ''): boolean =>
  /\/oauth2\/v2\.0\/authorize(?:\?|$)/.test(authorizationEndpoint)
export const isGoogle = (authorizationEndpoint = ''): boolean =>
  /\/o\/oauth2\/(?:v2\/)?auth(?:\?|$)/.test(authorizationEndpoint)
export const isOkta = (authorizationEndpoint = ''): boolean =>
  /\/oauth2\/(?:\w+\/)?v1\/authorize(?:\?|$)/.test(authorizationEndpoint)

/** Returns the parameters with which this provider gives a refresh token. An empty one must be left out. */
export const lastingLogin = (authorizationEndpoint: string | undefined, scope: string): Parameters => {
  const others = scope.split(' ').filter((one) => one !== '' && one !== 'offline_access')
  if (isGoogle(authorizationEndpoint)) return { scope: others.join(' '), access_type: 'offline', prompt: 'consent' }
  // Where only admins may consent, asking for consent blocks everybody else.
  return isEntra(authorizationEndpoint) ? { scope: [...others, 'offline_access'].join(' '), prompt: '' } : { scope }
}

/** Providers have many words for a refresh token that has ended, and some send them with status 200. So this lists the opposite. */
export const isProviderOutage = (status: number, code = ''): boolean =>
  status >= 500 ||
  status === 429 ||
  status === 408 ||
  /^(?:temporarily_unavailable|server_error|internal_error|ratelimited|slow_down)$/.test(code)
