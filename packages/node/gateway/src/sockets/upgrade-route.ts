/** Parses the URL of a WebSocket upgrade. Accepts percent-encoded colons and duplicate slashes. */

export interface UpgradeRoute {
  readonly kind: 'native' | 'zynd' | 'documented' | 'activity' | 'module'
  /** Route pattern for metrics. */
  readonly pattern: string
  /** Entity id of `/v1/entities/{id}/ws`, not validated. */
  readonly id: string
  readonly query: URLSearchParams
}

const FIXED: Readonly<Record<string, UpgradeRoute['kind']>> = {
  '/v1/session': 'native',
  '/v1/heartbeat': 'documented',
  '/v1/ws/activity': 'activity',
}
const ENTITY = /^\/v1\/entities\/([^/]+)\/ws$/

export const parseUpgradeRoute = (url: string, modulePaths: readonly string[] = []): UpgradeRoute | undefined => {
  const [rawPath = '', ...rest] = url.split('?')
  const query = new URLSearchParams(rest.join('?'))
  const path = rawPath.replace(/\/{2,}/g, '/').replace(/(?<=.)\/$/, '')
  const kind = Object.hasOwn(FIXED, path) ? FIXED[path] : modulePaths.includes(path) ? 'module' : undefined
  if (kind !== undefined) return { kind, pattern: path, id: '', query }
  const [, encoded] = ENTITY.exec(path) ?? []
  const id = encoded === undefined ? undefined : decoded(encoded)
  return id === undefined ? undefined : { kind: 'zynd', pattern: '/v1/entities/:id/ws', id, query }
}

const decoded = (text: string): string | undefined => {
  try {
    return decodeURIComponent(text)
  } catch (error) {
    if (error instanceof URIError) return undefined
    throw error
  }
}
