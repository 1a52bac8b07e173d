/** Explains why an agent is not alive, as far as this node can tell. `rollcall doctor` asks all nodes and tries more. */
import type { Cluster, Entity, Transition } from './api.ts'
import type { CardStatus } from './card.ts'
import { ago, clockTime, isUnresponsive, nodeName, nodeOf, problemsOf, UNROUTED } from './words.ts'

export interface Check {
  readonly name: string
  readonly result: 'ok' | 'failed' | 'unknown'
  readonly text: string
  /** Advice for a failed check. */
  readonly remedy?: string
}

export interface DiagnosisInput {
  readonly entity: Entity
  /** Its latest change of status. */
  readonly latest: Transition | undefined
  readonly card: CardStatus | undefined
  readonly cluster: Cluster | undefined
  readonly nowMs: number
}

export const checksOf = (input: DiagnosisInput): readonly Check[] => [
  { name: 'Record', result: 'ok', text: `Registered ${ago(input.entity.registered_at, input.nowMs)}.` },
  heartbeats(input),
  rejection(input),
  clocks(input),
  cardCheck(input),
]

const START =
  'Send heartbeats with “rollcall run”, or check the log, key and registry URL of the process that should send them.'
const REPAIR = 'Its heartbeats continue when it answers again.'

const heartbeats = ({ entity, latest, cluster, nowMs }: DiagnosisInput): Check => {
  const { last_heartbeat: last, last_rejection: rejected, home_node: home } = entity
  // A signed heartbeat proves that the agent runs. The next check then has the advice.
  const advice = rejected?.signed === true ? {} : { remedy: START }
  if (entity.inactive_reason === 'revoked')
    return { name: 'Heartbeats', result: 'failed', text: UNROUTED, remedy: 'Register it anew, with a valid token.' }
  if (last === null) return { name: 'Heartbeats', result: 'failed', text: 'None was accepted yet.', ...advice }
  if (latest?.reason === 'goodbye') {
    const text = `${entity.inactive_reason === 'exited' ? 'Its program exited' : 'The agent signed off'} at ${clockTime(latest.at, nowMs)}`
    const check = entity.health?.check
    const cause = entity.inactive_reason === 'exited' ? undefined : entity.cause
    const problem = typeof check === 'string' ? check : (cause ?? 'ok')
    return problem === 'ok'
      ? { name: 'Heartbeats', result: 'failed', text: `${text}.`, ...advice }
      : { name: 'Heartbeats', result: 'failed', text: `${text}, because ${problem}.`, remedy: REPAIR }
  }
  const node = cluster?.nodes.find(({ node_id }) => node_id === home)
  const loss = node !== undefined && isUnresponsive(node) ? ` ${nodeName(node)} does not answer.` : ''
  const text = `The last one arrived ${ago(last, nowMs)} at ${nodeOf(home, cluster)}.${loss}`
  return { name: 'Heartbeats', result: 'failed', text, ...advice }
}

/** The same advice as that of `rollcall doctor`. */
const REMEDIES: Readonly<Record<string, string>> = {
  clock_skew: 'Synchronize the clock of the machine that runs the agent with NTP.',
  signature_invalid: 'If the agent is running, check that it uses its own key file: --key FILE or ROLLCALL_KEY.',
}

const rejection = ({ entity: { last_rejection: rejected }, cluster, nowMs }: DiagnosisInput): Check => {
  const name = 'Rejections'
  if (rejected !== undefined) {
    const { error, message, at } = rejected
    const text = `This node rejected a heartbeat ${ago(at, nowMs)} (${error}): ${message}.`
    return { name, result: 'failed', text, remedy: REMEDIES[error] ?? START }
  }
  return cluster?.nodes.length === 1
    ? { name, result: 'ok', text: 'No heartbeat was rejected.' }
    : { name, result: 'unknown', text: 'This node rejected no heartbeat. Other nodes may have.' }
}

const clocks = ({ entity, cluster }: DiagnosisInput): Check => {
  const name = 'Clocks'
  if (entity.last_rejection?.error === 'clock_skew')
    return { name, result: 'failed', text: 'The agent and this node do not have the same time.' }
  const problem = problemsOf(cluster ?? {}).find(({ kind }) => kind === 'clock_differs')
  if (problem === undefined) return { name, result: 'ok', text: 'The clocks of the nodes agree closely enough.' }
  return {
    name,
    result: 'failed',
    text: `The nodes report that ${problem.text}.`,
    remedy: `What to do: ${problem.remedy}.`,
  }
}

const cardCheck = ({ card }: DiagnosisInput): Check => {
  const { result, text }: Omit<Check, 'name'> = card ?? { result: 'unknown', text: 'Asking the agent for its card…' }
  return { name: 'Card', result, text }
}
