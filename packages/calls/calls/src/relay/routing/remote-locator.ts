/** An edge node holds few entities, so a full node chooses the destination. The bytes of the call do not pass that node. */

import type { Clock } from '@rollcall/core'
import { fail, type NodeId } from '@rollcall/protocol'
import type { Sender } from '@rollcall/tunnel'
import type { Locate, Located, Question } from '../routing/locator.ts'
import { fromHeader, JSON_HEADER, LOCATE_PATH, toHeader } from '../../tunnels/peer-messages.ts'

const ANSWER_MS = 2_000

export const remoteLocator = (senders: ReadonlyMap<NodeId, Sender>, clock: Clock): Locate => {
  let preferred: NodeId | undefined
  return async (question) => {
    const peers = [...senders].sort(([a], [b]) => Number(b === preferred) - Number(a === preferred))
    for (const [peer, sender] of peers) {
      const found = await ask(sender, question, clock)
      if (found === undefined) continue
      if (!found.ok && found.code === 'node_not_ready') continue
      preferred = peer
      return found
    }
    return fail('node_not_ready', 'this edge node reaches no full node with a relay; the request was not sent')
  }
}

const ask = (sender: Sender, question: Question, clock: Clock): Promise<Located | undefined> =>
  new Promise((resolve) => {
    const stream = sender.send({ ':method': 'POST', ':path': LOCATE_PATH, [JSON_HEADER]: toHeader(question) }, true)
    if (stream === undefined) return resolve(undefined)
    const cancel = clock.schedule(ANSWER_MS, () => {
      resolve(undefined)
      sender.cancel(stream)
    })
    stream.resume().once('response', ({ ':status': status, [JSON_HEADER]: answer }) => {
      cancel()
      const found = answer === undefined ? undefined : (fromHeader(answer) as Located)
      if (status === 200) return resolve(found && { ...found, endLine: (outcome) => void stream.end(outcome) })
      stream.end()
      resolve(found)
    })
    stream.once('close', () => {
      cancel()
      resolve(undefined)
    })
  })
