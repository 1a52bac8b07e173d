/** Revokes a token, and says whether instances that it has registered can still get requests. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { ApiError, request } from './api.ts'
import { reload } from './live.ts'
import { outcomeText, send } from './rule-changes.ts'
import { plural } from './words.ts'

interface Log {
  readonly changes: readonly { readonly subject: string; readonly name: string; readonly team?: string }[]
  readonly has_more: boolean
  readonly unanswered: readonly unknown[]
  readonly gaps: readonly unknown[]
}

interface Revocation {
  readonly isRunning: boolean
  readonly revoke: (id: string) => void
  readonly result: JSX.Element
}

const NAMED_MAX = 5

/** Returns undefined if no instance is left. */
const instancesLeftOf = async (id: string): Promise<string | undefined> => {
  const unknown = 'Not all logs could be read, so instances that it has registered may still get requests.'
  const path = `/v1/audit/log?registered_by=token:${id}&limit=1000`
  const [answer] = await Promise.allSettled([request<Log>(path)])
  if (answer.status === 'rejected') return unknown
  const { changes, has_more: hasMore, unanswered, gaps } = answer.value
  const isComplete = !hasMore && unanswered.length + gaps.length === 0
  if (changes.length === 0) return isComplete ? undefined : unknown
  const count = plural(new Set(changes.map(({ subject }) => subject)).size, 'instance')
  const names = [...new Set(changes.map(({ team, name }) => (team ? `${team}/${name}` : name)))]
  const shown = [...names.slice(0, NAMED_MAX), ...(names.length > NAMED_MAX ? ['…'] : [])].join(', ')
  return `${isComplete ? count : `At least ${count}`} that it has registered can still get requests: ${shown}.`
}

/** After these errors, the node may have made the change all the same. */
const inDoubt =
  (what: string) =>
  (error: unknown): never => {
    if (!(error instanceof ApiError) || !['unreachable', 'timeout', 'failed'].includes(error.code)) throw error
    throw new ApiError(error.code, `${what}, but no answer confirms it. ${error.message} Try it again.`)
  }

export const useRevocation = (): Revocation => {
  const { isRunning, run, result } = useAction()
  /** The revoked token whose instances are left. */
  const [unfinished, setUnfinished] = useState<string>()
  const report = async (id: string, done: string): Promise<string> => {
    reload()
    const left = await instancesLeftOf(id)
    setUnfinished(left && id)
    return left === undefined ? done : `${done} ${left}`
  }
  const revoke = (id: string): void =>
    run(async () => {
      const outcome = await send('POST', '/v1/cluster/revocations', { id }).catch(inDoubt(`${id} may be revoked`))
      return report(id, outcomeText(`Revoked ${id}.`, outcome))
    })
  const unroute = (id: string): void =>
    run(async () => {
      const outcome = await send<{ unrouted: readonly string[] }>('POST', '/v1/cluster/revocations/instances', {
        id,
      }).catch(inDoubt('The instances may be out of routing'))
      const done = `Took ${plural(outcome.unrouted.length, 'instance')} of ${id} out of routing.`
      return report(id, outcomeText(done, outcome))
    })
  return {
    isRunning,
    revoke,
    result: (
      <>
        {result}
        {unfinished === undefined ? null : (
          <button type="button" disabled={isRunning} onClick={() => unroute(unfinished)}>
            Take the instances of {unfinished} out of routing
          </button>
        )}
      </>
    ),
  }
}
