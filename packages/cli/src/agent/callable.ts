/** `rollcall run --callable`: lets callers reach the tools of an MCP server, or an A2A agent, through every node. */
import { nativeSigner, readKeyFile } from '@rollcall/identity/node'
import { type Callable, formatKey, formatSignature, sameAgentText } from '@rollcall/protocol'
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
  { callable, allow, shared, resources, roots, agentKey }: ExposeFlags,
  { target, self }: EndpointPlan,
): Pick<Target, 'callable' | 'isShared' | 'secrets'> => {
  const [idle] = Object.entries({ shared, resources, roots, 'agent-key': agentKey }).find(([, isSet]) => isSet) ?? []
  if (callable === undefined && idle) throw new UsageError(`--${idle} needs --callable.`)
  if (shared && roots) context.warn('--roots has no effect: a shared server gets no roots')
  if (callable === undefined) return {}
  if (
    (target.address ?? target.command) === undefined ||
    !self.publishes ||
    !['mcp', 'a2a'].includes(target.protocol ?? 'mcp')
  )
    throw new UsageError(
      '--callable needs an MCP server or an A2A agent that is read: pass --url, or --stdio and its command.',
    )
  const hasSecret = Boolean(context.environment.ROLLCALL_SERVICE?.trim() && context.hasTokenOrLogin)
  if (teamInUse(context) === undefined && !hasSecret)
    throw new UsageError(
      "--callable needs the token of a team in ROLLCALL_TOKEN, and no --key; `rollcall team token NAME` prints one. The key of one of Zynd's agents goes into --agent-key.",
    )
  const offer = offerOf(callable === true ? undefined : words(callable), allow?.flatMap(words), { resources, roots })
  if (typeof offer === 'string') throw new UsageError(`${offer}.`)
  return { callable: offer, isShared: shared, secrets: likelySecrets(target.command ?? [], {}) }
}

/**
 * Signs with the agent's own key that the instance `id` is the same agent. The watcher publishes that only if the card names this key, so
 * the variables of Zynd's SDKs can stand in for the option.
 */
export const sameAgentProof = async (
  context: Context,
  { agentKey }: ExposeFlags,
  id: string,
): Promise<Pick<Callable, 'same_as'>> => {
  const { ZYND_AGENT_KEYPAIR_PATH: ofAgent, ZYND_SERVICE_KEYPAIR_PATH: ofService } = context.environment
  const usual =
    agentKey === undefined && (ofAgent || ofService) ? await readKeyFile(ofAgent || ofService || '') : undefined
  const pair =
    agentKey === undefined ? usual?.ok && usual.value : await context.key(context.path(agentKey, '--agent-key'))
  if (!pair) return {}
  const { publicKey, sign } = nativeSigner(pair.seed)
  return { same_as: { public_key: formatKey(publicKey), signature: formatSignature(await sign(sameAgentText(id))) } }
}
