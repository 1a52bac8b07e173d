/** Answers "Can I use this service?" in the words that the dashboard and the command share. The node decides. */

/** The member `calls` of a service, or `relay`. */
export interface ServiceCalls {
  readonly callable: boolean
  readonly reason?: string
  readonly cause?: string
  readonly remedy?: string
  readonly login?: string
  readonly allowed?: boolean
  readonly failing?: boolean
  readonly refusal?: { readonly cause: string; readonly remedy: string }
  readonly tools?: { readonly allowed: number; readonly total: number }
}

interface Reachable {
  readonly calls?: ServiceCalls
  readonly relay?: ServiceCalls
}

/** Returns what the node says about the way by which a service is called. */
export const wayOf = ({ calls, relay }: Reachable): ServiceCalls | undefined => calls ?? relay

/** Returns why no call passes to a service whose state does not tell. */
export const blockOf = (service: Reachable): ServiceCalls | undefined => {
  const way = wayOf(service)
  return way?.callable === false && way.reason !== 'not_running' ? way : undefined
}

export interface Asker {
  /** It has a login or a token with which it could call at all. */
  readonly isCaller: boolean
  /** The state of its account at this service, as `/v1/connections` reports it. Undefined if that is not known. */
  readonly connection?: string | undefined
}

export interface Use {
  /** `connect` and `log_in` name the step that the person can take alone. */
  readonly kind: 'yes' | 'connect' | 'log_in' | 'no' | 'unknown'
  /** For a cell of a table. */
  readonly answer: string
  readonly sentence: string
}

const use = (kind: Use['kind'], answer: string, sentence: string): Use => ({ kind, answer, sentence })

/** Returns true if the answer depends on the caller's connection, which the node has to ask a watcher for. */
export const needsOwnAccount = (calls: ServiceCalls | undefined): boolean =>
  calls?.callable === true && calls.allowed === true && (calls.login === 'each' || calls.login === 'key')

export const useOf = (calls: ServiceCalls | undefined, { isCaller, connection }: Asker): Use => {
  if (calls === undefined) return use('no', 'not offered', 'Its team does not offer it for calls through rollcall.')
  const { reason, cause, refusal, tools } = calls
  if (!calls.callable)
    return use('no', reason === 'not_running' ? 'not running' : 'not callable', `Nobody can call it now: ${cause}.`)
  if (calls.allowed === undefined) return use('unknown', 'callable', 'This node does not say whether you may call it.')
  if (!calls.allowed)
    return isCaller
      ? use('no', 'no access', `You may not call it${refusal ? `: ${refusal.cause}. ${refusal.remedy}` : '.'}`)
      : use('log_in', 'log in first', 'To call it, you need a login or a token with the scope call.')
  const what = tools === undefined ? 'it' : `${tools.allowed} of its ${tools.total} tools`
  if (calls.failing) return use('unknown', 'its calls fail', `You may call ${what}, but its latest calls have failed.`)
  const yes = tools === undefined ? 'yes' : `${tools.allowed} of ${tools.total} tools`
  if (!needsOwnAccount(calls)) return use('yes', yes, `You can use ${what}.`)
  const own = calls.login === 'key' ? 'key' : 'account'
  if (connection === 'connected')
    return use('yes', `${yes}, with your ${own}`, `You can use ${what} with your own ${own}.`)
  if (connection === 'none')
    return use('connect', `connect your ${own}`, `You can use ${what} after you connect your own ${own}.`)
  if (connection === 'refused' || connection === 'outdated')
    return use('connect', 'connect again', `Your ${own} no longer works there. Connect it again.`)
  return use('connect', `needs your ${own}`, `It asks each caller for their own ${own}.`)
}
