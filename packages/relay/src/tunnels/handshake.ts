import {
  base64Url,
  type EntityRecord,
  fail,
  followsFromKey,
  ok,
  parseEntityId,
  parseJsonObject,
  parseKey,
  parseSignature,
  type Result,
  tunnelProofBytes,
} from '@rollcall/protocol'
import type { WebSocket } from 'ws'
import type { RelayInit } from '../init.ts'

const HELLO_MS = 10_000

export const handshake = async (socket: WebSocket, init: RelayInit): Promise<Result<EntityRecord>> => {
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
  // Comes first, so that only the holder of the key learns whether the entity is registered.
  const isSigned =
    followsFromKey(id, key) && (await init.verifier.verify(key, tunnelProofBytes(id, cluster.nodeId, nonce), signature))
  if (!isSigned) return fail('signature_invalid', 'the hello is not signed by the key of the entity')
  const entity = await entities.locate(id)
  return entity.ok ? ok(entity.value.record) : entity
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

const firstMessage = (socket: WebSocket, { clock }: RelayInit): Promise<string | undefined> =>
  new Promise((resolve) => {
    const cancel = clock.schedule(HELLO_MS, () => resolve(undefined))
    const settle = (text?: string): void => {
      cancel()
      resolve(text)
    }
    socket.once('message', (data) => settle(String(data))).once('close', () => settle())
  })
