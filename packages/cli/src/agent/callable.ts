/** `rollcall run --callable`: lets callers reach the tools of an MCP server through every node. */
import { likelySecrets, offerOf, type Target } from '@rollcall/watcher/command'
import { teamInUse } from '../credentials/developer.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { words } from '../program/options.ts'
import type { EndpointPlan } from './endpoint-plan.ts'
import type { ExposeFlags } from './expose.ts'

/** @throws UsageError */
export const offerIn = (
  context: Context,
  { callable, allow, shared, resources, roots }: ExposeFlags,
  { target, self }: EndpointPlan,
): Pick<Target, 'callable' | 'isShared' | 'secrets'> => {
  const [idle] = Object.entries({ shared, resources, roots }).find(([, isSet]) => isSet) ?? []
  if (callable === undefined && idle) throw new UsageError(`--${idle} needs --callable.`)
  if (shared && roots) context.warn('--roots has no effect: a shared server gets no roots')
  if (callable === undefined) return {}
  if ((target.address ?? target.command) === undefined || !self.publishes || (target.protocol ?? 'mcp') !== 'mcp')
    throw new UsageError('--callable needs an MCP server whose tools are read: pass --url, or --stdio and its command.')
  const hasSecret = Boolean(context.environment.ROLLCALL_SERVICE?.trim() && context.token)
  if (teamInUse(context) === undefined && !hasSecret)
    throw new UsageError(
      '--callable needs the token of a team in ROLLCALL_TOKEN, and no --key; `rollcall team token NAME` prints one.',
    )
  const offer = offerOf(callable === true ? undefined : words(callable), allow?.flatMap(words), { resources, roots })
  if (typeof offer === 'string') throw new UsageError(`${offer}.`)
  return { callable: offer, isShared: shared, secrets: likelySecrets(target.command ?? [], {}) }
}
