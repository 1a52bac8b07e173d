/** Agents of rollcall: signed native registrations over HTTP, and signed native heartbeats over WebSockets. */
import type { JsonObject } from '@rollcall/protocol'
import { agentsNamed } from '../../../e2e/support/many-agents.ts'
import { NativeSession, nativeOperation, nativeProfile } from '../../../e2e/support/native-agent.ts'
import type { ZyndAgent } from '../../../e2e/support/zynd-agent.ts'
import { profileOf, scattered, searchedWords } from './agents.ts'
import { type HttpMessage, httpLanes } from './http.ts'
import { dealt, isDoneOnce, KEY_PREFIX, type Lane, type LoadClient, type LoadTarget, type Work } from './lane.ts'

/** They are signed before the measurement, which ends when all are sent. */
const HEARTBEATS_PER_AGENT = 5

let known: readonly ZyndAgent[] = []

/** Returns the agents, whose keys are derived only once. */
const agentsOf = (count: number): readonly ZyndAgent[] => {
  if (known.length !== count) known = agentsNamed(KEY_PREFIX, count)
  return known
}

const messages = (work: Work, count: number): HttpMessage[] => {
  switch (work) {
    case 'register':
      return agentsOf(count).map((agent, number) => {
        const { tags, ...others } = profileOf(number)
        const body: JsonObject = { ...nativeProfile(agent), ...others, tags: [...tags] }
        return { method: 'POST', path: '/v1/entities', body: nativeOperation(agent, 'register', { body }) }
      })
    case 'look-up':
      return scattered(count).map((number) => ({ method: 'GET', path: `/v1/entities/${agentsOf(count)[number]?.id}` }))
    case 'tag':
    case 'word':
      return searchedWords(count).map((word) => ({
        method: 'GET',
        path: `/v1/search?${work === 'tag' ? 'tag' : 'q'}=${word}`,
      }))
    case 'activate':
    case 'heartbeat':
      return []
  }
}

const heartbeatLane = async (port: number, agents: readonly ZyndAgent[], each: number): Promise<Lane> => {
  const session = await NativeSession.open(`http://127.0.0.1:${port}`, agents)
  const firstMs = Date.now()
  const frames = Array.from({ length: each }, (_, beat) =>
    agents.map((agent) => session.frame(agent, { timeMs: firstMs + beat })),
  ).flat()
  const { ws } = session.socket
  let answer: (isOk: boolean) => void = () => undefined
  ws.removeAllListeners('message')
  ws.on('message', (data) => answer(String(data).includes('"type":"ack"')))
  ws.on('close', () => answer(false))
  let sent = 0
  return () => {
    const frame = frames[sent++]
    if (frame === undefined) return undefined
    return new Promise((resolve) => {
      answer = resolve
      ws.send(frame)
    })
  }
}

const heartbeatLanes = async ({ port, agents, connections }: LoadTarget, each: number): Promise<Lane[]> => {
  const lanes: Lane[] = []
  for (const mine of dealt(agentsOf(agents), connections)) lanes.push(await heartbeatLane(port, mine, each))
  return lanes
}

export const rollcall: LoadClient = {
  lanes: (work, target) => {
    if (work === 'activate') return heartbeatLanes(target, 1)
    if (work === 'heartbeat') return heartbeatLanes(target, HEARTBEATS_PER_AGENT)
    const all = messages(work, target.agents).map((message) => ({ ...message, token: target.token }))
    return httpLanes(all, target, isDoneOnce(work))
  },
}
