import {
  base64Url,
  callTunnelId,
  type DeveloperId,
  type EntityId,
  type Failure,
  fail,
  followsFromKey,
  ok,
  parseDeveloperId,
  parseEntityId,
  parseJsonObject,
  parseKey,
  parseSignature,
  type RelayAddress,
  type Result,
  relayRootOf,
  tunnelProofBytes,
} from '@rollcall/protocol'
import type { WebSocket } from 'ws'
import type { CallsHost } from '../host.ts'

const HELLO_MS = 10_000

export interface TunnelsInit extends CallsHost {
  /** Of the relay. Undefined without `relay.listen`: the node then accepts only the tunnels of watchers. */
  readonly address: RelayAddress | undefined
}

export const NO_RELAY: Failure = fail('not_found', 'this node has no relay; set relay.listen')
const NO_TEAM = fail('forbidden', 'only services of a team that `rollcall team create` made can be callable')
const TOO_OLD = fail('protocol_incompatible', 'this watcher is older than 0.5.0; upgrade it')

export interface Greeted {
  /** Of the exposed entity, or `callTunnelId`. */
  readonly id: EntityId
  readonly team: DeveloperId | undefined
  /** The relayed address. Empty for a watcher. */
  readonly url: string
  /** The session of a watcher has no HTTP/2. */
  readonly isPlain: boolean
}

export const handshake = async (socket: WebSocket, init: TunnelsInit): Promise<Result<Greeted>> => {
  const { cluster, entities } = init.registry
  const nonce = base64Url(init.random.bytes(16))
  socket.send(JSON.stringify({ type: 'challenge', nonce, node_id: cluster.nodeId }))
  const text = await firstMessage(socket, init)
  if (text === undefined) return fail('timeout', `no hello received within ${HELLO_MS / 1000} s`)
  const hello = parseJsonObject(text) ?? {}
  const [id, key, signature] = [
    parseEntityId(textOf(hello.entity_id)),
    parseKey(textOf(hello.public_key)),
    parseSignature(textOf(hello.signature)),
  ]
  if (hello.type !== 'hello' || id === undefined || key === undefined || signature === undefined)
    return fail('malformed', 'expected a hello with entity_id, public_key and signature')
  const team = parseDeveloperId(textOf(hello.team))
  const tunnel = team === undefined ? id : callTunnelId(id, team)
  // Comes first, so that only the holder of the key learns whether the entity is registered.
  const isSigned =
    followsFromKey(id, key) &&
    (await init.verifier.verify(key, tunnelProofBytes(tunnel, cluster.nodeId, nonce), signature))
  if (!isSigned) return fail('signature_invalid', 'the hello is not signed by the key of the instance')
  if (team !== undefined && hello.plain !== true) return TOO_OLD
  if (team !== undefined)
    return cluster.teams.get(team) === undefined ? NO_TEAM : ok({ id: tunnel, team, url: '', isPlain: true })
  if (init.address === undefined) return NO_RELAY
  const entity = await entities.locate(id)
  return entity.ok
    ? ok({ id, team: entity.value.record.developerId, url: relayRootOf(init.address, id), isPlain: false })
    : entity
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

const firstMessage = (socket: WebSocket, { clock }: TunnelsInit): Promise<string | undefined> =>
  new Promise((resolve) => {
    const cancel = clock.schedule(HELLO_MS, () => resolve(undefined))
    const settle = (text?: string): void => {
      cancel()
      resolve(text)
    }
    socket.once('message', (data) => settle(String(data))).once('close', () => settle())
  })
