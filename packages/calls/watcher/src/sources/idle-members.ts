/** Finds the members of a service that have no effect beside its others. */
import type { JsonObject } from '@rollcall/protocol'
import type { Target } from '../target.ts'
import type { Spelling } from './service.ts'

/** Returns a reason for each such member. */
export const idleMembers = (
  own: JsonObject,
  target: Omit<Target, 'warnings'>,
  { nameOf, knowsStarts }: Spelling,
): readonly string[] => {
  const { address, protocol, check, isSecretUrl, headers, command, isUnread, openapi } = target
  const isRead = (address ?? command) !== undefined && (protocol !== 'http' || openapi !== undefined) && !isUnread
  const isAsked = isRead || (check === undefined ? (address ?? command) !== undefined : check !== 'none')
  const sendsRequests = isRead || (isAsked && (typeof check !== 'object' || check.kind !== 'tcp'))
  const hasLogin = isSecretUrl === true || Object.keys(own.headers ?? headers).length > 0
  const word = String(own.check).trim().toLowerCase()
  const notRead = isUnread ? 'detection is off' : 'nothing is read of plain HTTP'
  const unread = (address ?? command) === undefined ? 'the service has no address' : notRead
  const reasons: Readonly<Record<string, string | false>> = {
    headers: (!sendsRequests || command !== undefined) && 'no HTTP request is sent',
    timeout: !isAsked && 'nothing is checked or read',
    interval: check === 'none' && 'nothing is checked',
    start_period: check === 'none' && !knowsStarts && 'nothing is checked',
    allow: target.callable === undefined && 'the service is not callable',
    shared: target.callable === undefined && 'the service is not callable',
    resources: target.callable === undefined && 'the service is not callable',
    roots:
      target.callable === undefined
        ? 'the service is not callable'
        : target.isShared === true && 'the service is shared',
    refresh: !isRead && unread,
    private_tools: isRead
      ? ((protocol ?? 'mcp') !== 'mcp' && 'only MCP has private tools') || (!hasLogin && 'the service has no login')
      : unread,
    check:
      command !== undefined
        ? word !== 'mcp' && word !== 'auto' && 'a server with a command is checked over stdio'
        : word !== 'none' &&
          (check === 'none'
            ? 'the service has no address'
            : (word === 'mcp' || word === 'a2a') && word !== protocol && `the protocol is ${protocol}`),
  }
  // A missing variable has a warning of its own.
  if (target.down !== undefined) return []
  return Object.entries(reasons).flatMap(([member, reason]) =>
    reason && isSet(own[member]) ? [`${nameOf(member)} has no effect: ${reason}`] : [],
  )
}

const isSet = (value: unknown): boolean =>
  typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : (value ?? '') !== '' && String(value) !== 'false'
