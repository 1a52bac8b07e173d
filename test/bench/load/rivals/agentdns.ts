/** Agents of Zynd's AgentDNS, which signs like Zynd's SDKs and requires a developer for each agent. */
import { canonicalJson, formatKey, formatSignature, type JsonObject, utf8 } from '@rollcall/protocol'
import { agentsNamed } from '../../../e2e/support/many-agents.ts'
import { call, ZyndAgent } from '../../../e2e/support/zynd-agent.ts'
import { profileOf, scattered, searchedWords } from './agents.ts'
import { type HttpMessage, httpLanes } from './http.ts'
import { isDoneOnce, KEY_PREFIX, type Lane, type LoadClient, type LoadTarget, type Work } from './lane.ts'

const developer = new ZyndAgent('developer')

const signed = (bytes: Uint8Array): string => formatSignature(developer.signer.sign(bytes))

const registerDeveloper = async ({ port }: LoadTarget): Promise<string> => {
  const covered = { github: '', name: 'bench', profile_url: '', public_key: formatKey(developer.signer.publicKey) }
  const body = JSON.stringify({ ...covered, signature: signed(utf8(canonicalJson(covered))) })
  const reply = await call(`http://127.0.0.1:${port}/v1/developers`, { method: 'POST', body })
  if (reply.status !== 201) throw new Error(`the developer was not registered: ${JSON.stringify(reply)}`)
  return String(reply.body.developer_id)
}

/** Returns the proof that the developer owns the key of an agent: a signature of the key and a 32-bit number. */
const proofOf = (agent: ZyndAgent): JsonObject => ({
  developer_public_key: formatKey(developer.signer.publicKey),
  entity_index: 0,
  developer_signature: signed(Buffer.concat([agent.signer.publicKey, Buffer.alloc(4)])),
})

const registrations = async (target: LoadTarget): Promise<HttpMessage[]> => {
  const developerId = await registerDeveloper(target)
  return agentsNamed(KEY_PREFIX, target.agents).map((agent, number) => {
    const { tags, ...others } = profileOf(number)
    const fields: JsonObject = JSON.parse(agent.registration({ ...others, tags: [...tags] }))
    const body = JSON.stringify({ ...fields, developer_id: developerId, developer_proof: proofOf(agent) })
    return { method: 'POST', path: '/v1/entities', body }
  })
}

const messages = async (work: Work, target: LoadTarget): Promise<HttpMessage[]> => {
  if (work === 'register') return registrations(target)
  if (work === 'look-up') {
    const agents = agentsNamed(KEY_PREFIX, target.agents)
    return scattered(target.agents).map((number) => ({ method: 'GET', path: `/v1/entities/${agents[number]?.id}` }))
  }
  return searchedWords(target.agents).map((word) => {
    // Tags only filter the results of a query.
    const body = JSON.stringify(work === 'tag' ? { query: word, tags: [word] } : { query: word })
    return { method: 'POST', path: '/v1/search', body }
  })
}

/**
 * Sends heartbeats of one agent, because each has its own socket. AgentDNS does not acknowledge them. It answers a ping only
 * after it has processed the heartbeats before it.
 */
const heartbeatLane = async (agent: ZyndAgent, port: number): Promise<Lane> => {
  const socket = await agent.connect(`http://127.0.0.1:${port}`)
  let answer: (isOk: boolean) => void = () => undefined
  socket.on('pong', () => answer(true))
  socket.on('close', () => answer(false))
  const frame = agent.frame()
  return () =>
    new Promise((resolve) => {
      answer = resolve
      socket.send(frame)
      socket.ping()
    })
}

export const agentdns: LoadClient = {
  lanes: async (work, target) => {
    if (work === 'activate') return undefined
    if (work !== 'heartbeat') return httpLanes(await messages(work, target), target, isDoneOnce(work))
    return Promise.all(agentsNamed(KEY_PREFIX, target.connections).map((agent) => heartbeatLane(agent, target.port)))
  },
}
