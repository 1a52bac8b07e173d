/** Checks that the node accepts the entity and a heartbeat signed with this key. */
import { type ClientErrorCode, closeReason, errorSpec, type SessionEntity } from '@rollcall/client'
import { type EntityId, ERRORS } from '@rollcall/protocol'
import { statusInWords } from '@rollcall/services'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, passed } from './checks.ts'
import type { Reply, Session } from './session.ts'

export const checkHello = async (session: Session, id: EntityId): Promise<Finding> => {
  const reply = await session.hello(id)
  if (reply.kind !== 'welcome') return rejection('hello', reply)
  return passed(
    `accepted: heartbeat every ${reply.intervalMs / 1000} s, failed after ${reply.thresholdMs / 1000} s of silence`,
  )
}

export const checkBeat = async (session: Session, entity: SessionEntity, nowMs: () => number): Promise<Finding> => {
  const sentMs = performance.now()
  const reply = await session.beat(entity, Math.floor(nowMs()))
  if (reply.kind !== 'ack') return rejection('the heartbeat', reply)
  return passed(
    `acknowledged in ${Math.round(performance.now() - sentMs)} ms, the instance is ${statusInWords(reply.status)}`,
  )
}

const rejection = (what: string, reply: Reply): Finding => {
  if (reply.kind === 'error') return failed(`${reply.code}: ${reply.message}`, remedyOf(reply.code), exitOf(reply.code))
  if (reply.kind === 'closed') {
    const known = closeReason(reply.code)
    const meaning = known === undefined ? reply.reason : `${known.name}: ${known.meaning}`
    const remedy = 'Check the log of the node for the request id of this session.'
    return failed(`the node closed the connection after ${what} (${reply.code} ${meaning})`, remedy, EXIT.rejected)
  }
  const remedy = 'Check for proxies that buffer WebSocket frames, and check the log of the node.'
  return failed(`no answer to ${what}`, remedy, EXIT.unreachable)
}

const REMEDIES: Readonly<Partial<Record<ClientErrorCode, string>>> = {
  entity_not_found: 'Register it: rollcall register --name NAME --url URL.',
  entity_deregistered: 'Register it again if needed: rollcall register --name NAME --url URL.',
  signature_invalid: 'Sign with the key of the instance: --key FILE or ROLLCALL_KEY.',
  clock_skew: 'Synchronize the clock of this machine with NTP.',
}

export const remedyOf = (code: string): string => {
  if (!Object.hasOwn(ERRORS, code)) return 'Check the log of the node.'
  const known = code as ClientErrorCode
  return REMEDIES[known] ?? errorSpec(known).remedy
}

export const exitOf = (code: string): number =>
  Object.hasOwn(ERRORS, code) ? errorSpec(code as ClientErrorCode).exit : EXIT.failed
