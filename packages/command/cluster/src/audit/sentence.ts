/** Puts a change or a call of the audit log into words. */

import { parseEntityId, revealed } from '@rollcall/protocol'
import { span } from '@rollcall/terminal'
import { fullName, type LoggedCall, type LoggedChange } from '../logs/changes.ts'

type Phrase = (change: LoggedChange) => string

const entry: Phrase = (change) => `${fullName(change)} (${change.subject.slice(0, 12)}…)`
const team: Phrase = (change) => change.team ?? change.developer_id ?? change.subject
const token: Phrase = ({ detail, team }) => {
  const [id = '', ...note] = (detail ?? '').split(' ')
  return [id === '' ? 'a token' : `the token ${id}`, note.length > 0 && `"${note.join(' ')}"`, team && `of ${team}`]
    .filter(Boolean)
    .join(' ')
}
const removed: Phrase = (change) => {
  if (change.name === change.developer_id) return `the team ${team(change)}`
  // `detail` has the id of what was removed, for readers who may see the actor.
  const id = parseEntityId(change.detail ?? '')
  return id === undefined ? fullName(change) : `the instance ${entry({ ...change, subject: id })}`
}
const muted: Phrase = ({ detail = '' }) =>
  detail.replace(/^for (\d+) s/, (_, seconds) => ` for ${span(Number(seconds))}`)

const ruled =
  (verb: string): Phrase =>
  (change) => {
    const [, tool, rest] = /^(?:the tool (.+?)(?:; |$))?(.*)/s.exec(revealed(change.detail ?? '')) ?? []
    return `${verb} ${fullName(change)}${tool ? `:${tool}` : ''}${rest ? ` (${rest})` : ''}`
  }

const PHRASES: Readonly<Record<string, Phrase>> = {
  register: (change) => `registered ${entry(change)}`,
  update: (change) => `updated ${entry(change)}`,
  deregister: (change) => `deregistered ${entry(change)}`,
  bind_name: (change) => `bound a name to ${entry(change)}`,
  release_name: (change) => `released a name of ${entry(change)}`,
  create_service: (change) => `created the service ${fullName(change)}`,
  update_service: (change) => `changed the service ${fullName(change)}`,
  rotate_service: (change) => `changed the secrets of ${fullName(change)}`,
  remove_service: (change) => `removed the service ${fullName(change)}`,
  register_developer: (change) => `registered ${team(change)}`,
  update_developer: (change) => `changed the profile of ${team(change)}`,
  deregister_developer: (change) => `deregistered ${team(change)}`,
  claim_handle: (change) => `claimed a handle for ${team(change)}`,
  release_handle: (change) => `released the handle of ${team(change)}`,
  mute: (change) => `muted ${fullName(change)}${muted(change)}`,
  unmute: (change) => `unmuted ${fullName(change)}`,
  disable: ruled('disabled'),
  enable: ruled('enabled'),
  allow: ruled('allowed the use of'),
  disallow: ruled('took back an allow of'),
  open: ruled('removed all allows of'),
  add_watchers: ruled('added watchers to the rule of'),
  remove_watchers: ruled('removed watchers from the rule of'),
  any_watcher: ruled('admitted any watcher for'),
  approve: ruled('approved definitions of'),
  require_approval: ({ detail }) => `turned approval on${detail ? `, and approved ${detail}` : ''}`,
  end_approval: () => 'turned approval off',
  end_logins: ({ detail }) => `ended the logins of ${detail || 'a person'}`,
  apply_rules: ruled('applied rules to'),
  policy: ({ detail }) => `applied a policy${detail ? ` (${detail})` : ''}`,
  rekey: ({ detail }) => `replaced the cluster key${detail ? ` (${detail})` : ''}`,
  admit: ({ name }) => `admitted the node ${name}`,
  manage: ({ name }) => `created the team ${name}`,
  grant: (change) => `created ${token(change)}`,
  revoke: (change) => `revoked ${token(change)}`,
  unroute: (change) => `took ${entry(change)} out of routing`,
  remove: (change) => `removed ${removed(change)}`,
  ban: (change) => `banned ${removed(change)}`,
  unban: (change) => `lifted the ban of ${removed(change)}`,
  drain: ({ name }) => `drained the node ${name}`,
  resume: ({ name }) => `ended the drain of the node ${name}`,
  forget: ({ name }) => `forgot the node ${name}`,
  add_peer: ({ name }) => `added the peer ${name}`,
}

const who = ({ actor }: LoggedChange | LoggedCall): string => {
  if (actor === undefined) return 'somebody'
  const { subject, note } = actor
  if (subject === 'anonymous') return 'somebody without a token'
  if (subject === 'cluster key') return 'the holder of the cluster key'
  const id = subject.replace(/^token:/, 'token ')
  return note === '' ? id : `${note} (${id})`
}

const where = ({ actor, node, copy }: LoggedChange | LoggedCall): string =>
  `${actor?.address ? `from ${actor.address} ` : ''}${copy ? 'as recorded by' : 'at'} ${node.name}`

export const sentenceOfCall = (call: LoggedCall): string => {
  const { service, tool, outcome, guard, duration_ms: ms } = call
  const verdict = guard
    ? `; guard: ${guard.name ? `${revealed(guard.name)} ` : ''}${guard.verdict} after ${guard.duration_ms} ms`
    : ''
  const task = call.task === undefined ? '' : `; task: ${call.task}`
  const place = call.from_watcher ? `as its watcher has told ${call.node.name}` : where(call)
  return `${who(call)} called ${service}:${tool}, ${place}: ${outcome}${ms === undefined ? '' : ` after ${ms} ms`}${task}${verdict}`
}

export const callInDetail = (call: LoggedCall): string => {
  const { refusal, instance, request_id: id } = call
  const more = [refusal && `refusal: ${refusal}`, instance && `instance: ${instance.name}`, id && `request: ${id}`]
  return [sentenceOfCall(call), ...more].filter(Boolean).join('; ')
}

export const sentenceOf = (change: LoggedChange): string => {
  const { action } = change
  const phrase = Object.hasOwn(PHRASES, action) ? PHRASES[action]?.(change) : `did ${action} to ${fullName(change)}`
  return `${who(change)} ${phrase}, ${where(change)}`
}
