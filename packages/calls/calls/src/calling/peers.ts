/**
 * What nodes ask each other: for lines of their logs, to cancel a call, for the service behind a link, and whether a service is callable.
 * They also tell each other who holds a session, and which tasks have ended.
 */
import { type NodeId, parseServiceId, type ServiceId } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Callability } from '../callability/callability.ts'
import type { CallsHost } from '../host.ts'
import type { CallLog } from '../log/call-log.ts'
import { Filter, fromBytes, toBytes } from '../log/line.ts'
import { KnownEnd, type LoggedEnds } from '../log/task-ends.ts'
import type { EnteredCalls } from './entered-calls.ts'

const Question = Type.Object({
  find: Type.Optional(Filter),
  cancel: Type.Optional(Type.Object({ tag: Type.String(), subject: Type.String() })),
  session: Type.Optional(Type.Object({ key: Type.String({ maxLength: 64 }), holder: Type.String({ maxLength: 64 }) })),
  link: Type.Optional(Type.String()),
  callable: Type.Optional(Type.String()),
  ends: Type.Optional(Type.Array(KnownEnd)),
})
const Linked = Type.Object({ service: Type.String() })
const Passes = Type.Object({ passes: Type.Literal(true) })

const LIMITS = { timeoutMs: 12_000, maxResponseBytes: 1024 * 1024 }

export const answerPeer = async (
  body: Uint8Array,
  log: CallLog,
  calls: EnteredCalls,
  callability: Callability,
  loggedEnds: LoggedEnds,
): Promise<Uint8Array> => {
  const { find, cancel, session, link, ends, callable = '' } = fromBytes(Question, body) ?? {}
  if (ends !== undefined) return toBytes(await loggedEnds.join(ends))
  const service = parseServiceId(callable)
  if (service !== undefined)
    return toBytes({ passes: callability.stateOf(callability.registry.catalog.entities(service))?.callable })
  if (cancel !== undefined) calls.cancel(cancel.tag, cancel.subject)
  if (session !== undefined) calls.holders.set(session.key, session.holder)
  if (link !== undefined) return toBytes({ service: calls.links.serviceOf(link) })
  return toBytes(find === undefined ? {} : await log.find(find))
}

/** Behind a load balancer, a cancellation can arrive at another node than its call. */
export const cancelAtPeers = ({ peers }: CallsHost, tag: string, subject: string): void =>
  void Promise.allSettled(
    peers.connected().map((peer) => peers.request(peer, toBytes({ cancel: { tag, subject } }), LIMITS)),
  )

/** Returns the first service that a peer names. */
export const linkAtPeers = async ({ peers }: CallsHost, link: string): Promise<ServiceId | undefined> => {
  const ask = async (peer: NodeId): Promise<ServiceId> =>
    parseServiceId(fromBytes(Linked, await peers.request(peer, toBytes({ link }), LIMITS))?.service ?? '') ??
    Promise.reject()
  const [first] = await Promise.allSettled([Promise.any(peers.connected().map(ask))])
  return 'value' in first ? first.value : undefined
}

/** A peer that hangs must not delay an alert or a refusal for long. */
const SHORT_LIMITS = { timeoutMs: 2_000, maxResponseBytes: 1_024 }

/** The next call of a connection can arrive at another node. @param holder empty once the caller knows that the session is lost. */
export const tellHolder = ({ peers }: CallsHost, key: string, holder: string): Promise<unknown> =>
  Promise.allSettled(
    peers.connected().map((peer) => peers.request(peer, toBytes({ session: { key, holder } }), SHORT_LIMITS)),
  )

export const passesAtPeers = async ({ peers }: CallsHost, callable: ServiceId): Promise<boolean> => {
  const asked = peers.connected().map((peer) => peers.request(peer, toBytes({ callable }), SHORT_LIMITS))
  return (await Promise.allSettled(asked)).some(
    (answer) => 'value' in answer && fromBytes(Passes, answer.value) !== undefined,
  )
}
