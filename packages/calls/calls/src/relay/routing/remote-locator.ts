/** An edge node holds few entities, so a full node chooses the destination. The bytes of the call do not pass that node. */

import type { ServerHttp2Stream } from 'node:http2'
import { text } from 'node:stream/consumers'
import type { Clock } from '@rollcall/core'
import { fail, type NodeId } from '@rollcall/protocol'
import { canRespond, cut, type Sender } from '@rollcall/tunnel'
import { LOCATE_PATH } from '../../tunnels/peer-messages.ts'
import type { OnRequest } from '../../tunnels/peer-server.ts'
import type { Locate, Located, Question } from '../routing/locator.ts'

/**
 * Question and answer are JSON in this header. If the full node has logged the call, it answers 200 instead of 204, and the body of the
 * request then tells it the outcome.
 */
const JSON_HEADER = 'rollcall-json'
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

const toHeader = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64')

/** @throws SyntaxError */
const fromHeader = (text: unknown): unknown => JSON.parse(Buffer.from(String(text), 'base64').toString())

/** The side of the full node. */
export const answeringEdges =
  (locate: Locate): OnRequest =>
  (stream, headers) =>
    void locate(fromHeader(headers[JSON_HEADER]) as Question).then(
      (found) => answerEdge(stream, found),
      () => cut(stream),
    )

/** The bytes of the call never pass this node, so only the edge node knows how its line ends. */
const answerEdge = async (stream: ServerHttp2Stream, { endLine, ...found }: Located): Promise<void> => {
  if (!canRespond(stream)) return endLine?.('canceled')
  stream.respond({ ':status': endLine ? 200 : 204, [JSON_HEADER]: toHeader(found) })
  if (endLine === undefined) return
  stream.end()
  const outcome = await text(stream).catch(() => '')
  endLine(outcome || 'call_interrupted')
}
