/** `rollcall run --callable`: lets callers reach the tools of an MCP server, or an A2A agent, through every node. */

import { type Connection, teamInUse } from '@rollcall/connection'
import { nativeSigner, readKeyFile } from '@rollcall/identity/node'
import { type Callable, formatKey, formatSignature, sameAgentText } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import type { Target } from '@rollcall/watcher/command'
import type { ExposeFlags } from './expose.ts'

/** A watcher leaves an offer that cannot work to its log. A single run would have no purpose, so it ends. @throws UsageError */
export const checkOffer = (connection: Connection, { agentKey }: ExposeFlags, target: Target): void => {
  const { callable, address, command, isUnread, protocol, forCallers } = target
  if (Object.values({ ...forCallers?.headers, ...forCallers?.env }).some((text) => /\$\{caller\.secret\}/.test(text)))
    throw new UsageError(
      'only a watcher with --file, --docker or --kubernetes keeps the keys that caller.secret stands for.',
    )
  if (callable === undefined && agentKey !== undefined) throw new UsageError('--agent-key needs --callable.')
  if (callable === undefined) return
  if ((address ?? command) === undefined || isUnread || protocol === 'http')
    throw new UsageError(
      '--callable needs an MCP server or an A2A agent that is read: pass --url, or --stdio and its command.',
    )
  const hasSecret = Boolean(connection.surroundings.environment.ROLLCALL_SERVICE?.trim() && connection.hasTokenOrLogin)
  if (teamInUse(connection) === undefined && !hasSecret)
    throw new UsageError(
      "--callable needs the token of a team in ROLLCALL_TOKEN, and no --key; `rollcall team token NAME` prints one. The key of one of Zynd's agents goes into --agent-key.",
    )
}

/**
 * Signs with the agent's own key that the instance `id` is the same agent. The watcher publishes that only if the card names this key, so
 * the variables of Zynd's SDKs can stand in for the option.
 */
export const sameAgentProof = async (
  connection: Connection,
  { agentKey }: ExposeFlags,
  id: string,
): Promise<Pick<Callable, 'same_as'>> => {
  const { ZYND_AGENT_KEYPAIR_PATH: ofAgent, ZYND_SERVICE_KEYPAIR_PATH: ofService } = connection.surroundings.environment
  const usual =
    agentKey === undefined && (ofAgent || ofService) ? await readKeyFile(ofAgent || ofService || '') : undefined
  const pair =
    agentKey === undefined
      ? usual?.ok && usual.value
      : await connection.keyFile.read(connection.surroundings.path(agentKey, '--agent-key'))
  if (!pair) return {}
  const { publicKey, sign } = nativeSigner(pair.seed)
  return { same_as: { public_key: formatKey(publicKey), signature: formatSignature(await sign(sameAgentText(id))) } }
}
