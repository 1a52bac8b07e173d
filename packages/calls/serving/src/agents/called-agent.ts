/** Joins what the watcher knows about an agent with the tasks of its callers. */

import { randomInt, randomUUID } from 'node:crypto'
import type { Tool, Trace } from '@rollcall/protocol'
import type { Identity } from '@rollcall/upstream'
import { Fetcher, type FetcherOptions, LoginRefused, NotSent, textIn } from '@rollcall/upstream'
import type { Agent, AgentInterface, ServedTarget, ServerDescription } from '../types.ts'
import { endpointsOf, instructionsOfAgent, toolsOfAgent } from './agent.ts'
import { AgentError } from './answers.ts'
import type { TaskInit } from './task.ts'
import type { AgentTasks, TaskAnswer, TaskCall } from './tasks.ts'

/** Both are as of now. */
interface Observed {
  description(): ServerDescription
  target(): ServedTarget
}

const TRY_MS = 10_000
/** For each reading of a card that can mean two paths: whether the first is wrong. */
const wrongPaths = new WeakMap<Agent, boolean | undefined>()

export class CalledAgent {
  readonly #entry: Observed
  readonly #tasks: AgentTasks
  readonly #identity: Identity | undefined

  constructor(entry: Observed, tasks: AgentTasks, identity?: Identity) {
    this.#entry = entry
    this.#tasks = tasks
    this.#identity = identity
  }

  /** Returns the agent as one caller reaches it. */
  as(identity: Identity | undefined): CalledAgent {
    return new CalledAgent(this.#entry, this.#tasks, identity)
  }

  about(): { readonly name: string; readonly version: string; readonly instructions: string | undefined } {
    const { value } = this.#entry.description()
    const { name = this.#entry.target().name, version, summary } = value.fields
    return { name, version: textIn(version) ?? '', instructions: instructionsOfAgent(value) ?? textIn(summary) }
  }

  /** As in its record. */
  tools(): readonly Tool[] {
    return toolsOfAgent(this.#entry.description().value)
  }

  /** @throws Error, or `NotSent` if nothing has run. */
  async call(call: TaskCall, trace: Trace | undefined): Promise<TaskAnswer> {
    return this.#tasks.call(call, (pod) => this.#newTask(trace, pod))
  }

  /** Asks for a task that cannot exist, at the address to which messages go. @throws Error */
  async tryAddress(signal: AbortSignal): Promise<string> {
    return (await this.#newTask(undefined).connect()).tryAddress(signal)
  }

  /** All requests about a task belong to the trace of the call that began it. */
  #newTask(trace: Trace | undefined, host?: string): TaskInit {
    const entry = this.#entry
    const [{ agent }, { pods = [] }] = [entry.description(), entry.target()]
    const via = agent?.via
    if (agent === undefined || via === undefined) throw new NotSent('has changed, and its card has not been read yet')
    // A Service of Kubernetes sends each connection to another pod, and only one of them knows the task.
    const pod = pods.find(({ hostname }) => hostname === host) ?? pods[randomInt(Math.max(1, pods.length))]
    const connect: TaskInit['connect'] = () =>
      connectTo(agent, via, entry.target(), { identity: this.#identity, pod, trace })
    return { agent, pod: pod?.hostname ?? '', connect }
  }
}

const endpointsAt = (
  via: AgentInterface,
  { address = '', fields, place }: ServedTarget,
): ReturnType<typeof endpointsOf> =>
  endpointsOf(via, { address, listed: fields.entity_url, isTrusted: place === undefined })

const connectTo = async (
  agent: Agent,
  via: AgentInterface,
  target: ServedTarget,
  { identity, pod, trace }: Pick<FetcherOptions, 'identity' | 'pod'> & { readonly trace?: Trace | undefined },
): ReturnType<TaskInit['connect']> => {
  const { address = '', headers, internalHost } = target
  const [first, other] = endpointsAt(via, target)
  const { AgentClient } = await import('./agent-client.ts')
  const clientAt = (url: string): InstanceType<typeof AgentClient> => {
    const isOwn = new URL(url).origin === new URL(address).origin
    const own = { headers: { ...trace, ...headers }, identity, internalHost, pod }
    return new AgentClient(new Fetcher(url, isOwn ? own : { headers: { ...trace } }), via)
  }
  if (other === undefined) return clientAt(first)
  const isWrong = wrongPaths.get(agent) ?? (await clientAt(first).isAtWrongPath(AbortSignal.timeout(TRY_MS)))
  wrongPaths.set(agent, isWrong)
  return clientAt(isWrong ? other : first)
}

/**
 * Checks an agent by asking for a task that cannot exist, because a card can be served without the agent. Returns the status of an
 * answer that is not an agent's. @throws Error if no answer comes.
 */
export const askAgent = async (
  agent: Agent,
  target: ServedTarget,
  identity: Identity | undefined,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { via } = agent
  if (via === undefined) return undefined
  // Direct callers go where the card says. If that is another host or port, what this address answers does not concern them.
  const named = URL.parse(via.url ?? '', target.address)?.origin
  const isHere = [target.address, target.fields.entity_url].some((url) => URL.parse(url ?? '')?.origin === named)
  if (!isHere && target.callable === undefined) return undefined
  try {
    await (await connectTo(agent, via, target, { identity })).get(randomUUID(), signal)
    return undefined
  } catch (error) {
    if (error instanceof LoginRefused) return undefined
    if (!(error instanceof AgentError)) throw error
    const { status = 200, isOfProtocol } = error
    // Over HTTP+JSON, 404 is also how an agent says that it has no such task.
    const isLost = status === 404 && via.binding === 'JSONRPC'
    return !isOfProtocol && (status >= 500 || isLost) ? status : undefined
  }
}
