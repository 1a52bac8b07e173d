/** Retransmission of missing messages by their origin (G4). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Log, Mesh } from '@rollcall/core'
import { LIMITS, nodeIdOf } from '@rollcall/protocol'
import type { MissingMessages } from '../src/replication/gossip/gap-detector.ts'
import { Retransmission } from '../src/replication/gossip/retransmission.ts'

const origin = nodeIdOf(new Uint8Array(32).fill(1))
const RUN = 7
const quiet: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
}

const never = (): never => {
  throw new Error('unexpected call')
}

/** Runs a node that misses messages of another node, which still has `kept`, by number. */
const missing = (kept: ReadonlyMap<number, Uint8Array>) => {
  const answers: Uint8Array[] = []
  const received: Uint8Array[] = []
  const synced: string[] = []
  const request = async (_peer: string, _protocol: string, body: Uint8Array): Promise<Uint8Array> => {
    const answer = server.answer(body)
    answers.push(answer)
    return answer
  }
  const mesh = { connectedPeers: () => [origin], request } as unknown as Mesh
  const receive = async (message: Uint8Array): Promise<'accept'> => {
    received.push(message)
    return 'accept'
  }
  const sync = ({ origin }: MissingMessages): void => void synced.push(origin)
  const server = new Retransmission({
    mesh,
    log: quiet,
    receive: never,
    sync: never,
    *sealed(run, from, to) {
      assert.equal(run, RUN)
      for (let number = from; number <= to; number++) {
        const message = kept.get(number)
        if (message === undefined) return
        yield message
      }
    },
  })
  const repair = new Retransmission({ mesh, log: quiet, sealed: never, receive, sync })
  return { repair, answers, received, synced }
}

const messages = (from: number, to: number, bytes: number): Map<number, Uint8Array> =>
  new Map(Array.from({ length: to - from + 1 }, (_, at) => [from + at, new Uint8Array(bytes).fill(at)]))

test('G4b, S2: missing messages arrive in answers of bounded size, each once and in order, without a sync', async () => {
  const kept = messages(1, 100, 10_000)
  const { repair, answers, received, synced } = missing(kept)
  await repair.request({ origin, run: RUN, from: 1, to: 100, sinceMs: 0 })
  assert.deepEqual(received, [...kept.values()])
  assert.equal(answers.length, 4)
  assert.ok(answers.every(({ length }) => length <= 257 * 1024))
  assert.deepEqual(synced, [])
})

test('G4: a message of maximum size is retransmitted', async () => {
  const kept = messages(1, 2, LIMITS.gossipBytesMax)
  const { repair, received, synced } = missing(kept)
  await repair.request({ origin, run: RUN, from: 1, to: 2, sinceMs: 0 })
  assert.deepEqual(received, [...kept.values()])
  assert.deepEqual(synced, [])
})

test('G4a, S1: a sync replaces messages that the origin no longer has, and wide gaps, for which none is requested', async () => {
  const forgotten = missing(messages(5, 10, 100))
  await forgotten.repair.request({ origin, run: RUN, from: 1, to: 10, sinceMs: 0 })
  assert.deepEqual([forgotten.received.length, forgotten.synced], [0, [origin]])

  const wide = missing(messages(1, 1_000, 100))
  await wide.repair.request({ origin, run: RUN, from: 1, to: LIMITS.repairRangeMax + 1, sinceMs: 0 })
  assert.deepEqual([wide.answers.length, wide.received.length, wide.synced], [0, 0, [origin]])
  await wide.repair.request({ origin, run: RUN, from: 1, to: LIMITS.repairRangeMax, sinceMs: 0 })
  assert.deepEqual([wide.received.length, wide.synced], [LIMITS.repairRangeMax, [origin]])
})
