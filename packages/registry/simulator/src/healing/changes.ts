/** Workload on one side of a partition: all kinds of changes, through the registry API of its nodes. */
import type { Operation } from '@rollcall/protocol'
import type { Agent } from '../workload/agent.ts'
import { submitAndRecord } from '../workload/submit.ts'
import { LOST, type SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Population } from './population.ts'

/** Activations happen in the last minutes, so that no lease ends during the measurement. */
const LATELY_MS = 2 * 60_000

export interface SideInit {
  readonly world: World
  readonly population: Population
  readonly nodes: readonly SimNode[]
  /** 0 or 1. The two sides change different entities. */
  readonly side: number
  readonly changes: number
  /** Time over which the changes are spread evenly. */
  readonly forMs: number
}

/**
 * Applies changes of every kind (`kindOfChange`) to entities spread over the whole id range. Resolves when all changes are
 * acknowledged; rejects if one fails.
 */
export const changeSide = async (init: SideInit): Promise<void> => {
  const { world, changes, forMs } = init
  const outcomes: Promise<string>[] = []
  for (let at = 0; at < changes; at++) {
    const share = at / changes
    const delayMs = kindOfChange(at) === 'activate' ? forMs - LATELY_MS * (1 - share) : forMs * share
    outcomes.push(new Promise((resolve) => world.after(Math.max(0, delayMs), () => resolve(change(init, at)))))
  }
  const failed = (await Promise.all(outcomes)).filter((outcome) => outcome !== 'ok' && outcome !== 'accepted')
  if (failed.length > 0) throw new Error(`${failed.length} changes failed: ${failed[0]}`)
}

/** Returns the kind of a change: 50 % updates, 30 % registrations, 10 % activations, 10 % deregistrations. */
export const kindOfChange = (at: number): 'update' | 'register' | 'activate' | 'deregister' => {
  const what = at % 10
  if (what < 5) return 'update'
  if (what < 8) return 'register'
  return what === 8 ? 'activate' : 'deregister'
}

const change = (init: SideInit, at: number): Promise<string> => {
  const { world, population, nodes, side, changes } = init
  const node = nodes[Math.floor(at / 10) % nodes.length]
  if (node === undefined) throw new Error('each side needs at least one node')
  const nowMs = world.trueMs()
  const submitAs = (agent: Agent, operation: Operation): Promise<string> =>
    submitAndRecord(world, { node, id: agent.id, operation, name: agent.name })
  const kind = kindOfChange(at)
  if (kind === 'register') {
    const number = population.count + 2 * at + side
    const agent = population.agent(number)
    return submitAs(agent, agent.registration(nowMs, population.fields(number)))
  }
  const number = at * Math.floor(population.count / changes) + side
  const agent = population.agent(number)
  if (kind === 'update') return submitAs(agent, agent.update(nowMs, population.fields(number, 'second')))
  return kind === 'deregister' ? submitAs(agent, agent.deregistration(nowMs)) : sendBeat(world, node, agent)
}

/** Sends one beat and leaves the session open. */
const sendBeat = async (world: World, node: SimNode, agent: Agent): Promise<string> => {
  const beat = agent.beat({ node: node.id, nonce: 'bm9uY2U=' }, world.trueMs())
  const result = await node.call((registry) => {
    const address = '10.0.0.1'
    const session = registry.heartbeats.openSession({ kind: 'native', entities: [agent.id], ...IGNORE_EVENTS })
    return registry.heartbeats.receive(agent.id, beat, { requestId: 'beat', address, session })
  })
  return result === LOST ? 'lost' : result.outcome
}

const IGNORE_EVENTS = { onRevoked: (): void => undefined, onMoved: (): void => undefined }
