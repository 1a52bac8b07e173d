/**
 * A change that a caller asked of this node, and who that was (A2). Its audit link holds only a salted hash of it, so that
 * readers who may not see the actor can still verify the chain.
 */
import {
  base16,
  cutText,
  type DeveloperId,
  type Encodable,
  hashEncoded,
  parseDeveloperId,
  type Reader,
} from '@rollcall/protocol'

export interface Actor {
  /** `Principal.subject`. */
  readonly subject: string
  /** The note of a token, or the user name of a login. */
  readonly note: string
  readonly address: string
}

/** What was changed. */
export interface Deed {
  /** The kind of an operation or a decision, or `rotate_service`, `mute`, `unmute`, `drain`, `resume`, `forget`, `add_peer`. */
  readonly action: string
  /** Id of the entity, service, developer, decision or node. */
  readonly subject: string
  readonly team?: DeveloperId | undefined
  /** Name of the service, or of whatever else was changed. */
  readonly name?: string | undefined
  /** Shown only with the actor. */
  readonly detail?: string | undefined
}

export interface Change extends Deed {
  readonly actor: Actor
  readonly salt: Uint8Array
}

export const CHANGE_KIND = 'change'
export const SALT_BYTES = 16
/** The `from` of a link about a change that another node has accepted (A3). Its `changedAtMs` says when that was. */
export const COPY = 'copy'
export const LINK_TEXT_CHARS_MAX = 128

const DOMAIN = 'rollcall/change/1'
const SUBJECT_CHARS_MAX = 1_024
const TEXT_CHARS_MAX = 300

/** Marks a cut, so that nobody takes a list for complete. Leaves a stored text as it is, because it is hashed again when read. */
const short = (text = '', charsMax = TEXT_CHARS_MAX): string => {
  const cut = text.length > charsMax ? cutText(text, charsMax) : text
  return cut.length === text.length ? cut : `${cutText(text, charsMax - 1)}…`
}

/** A link counts its own texts in UTF-16 units, of which a character can have two. */
const forLink = (text: string): string =>
  text.length > LINK_TEXT_CHARS_MAX ? short(text, LINK_TEXT_CHARS_MAX / 2) : text

/** Cuts each text to what a link can hold. */
export const withinLimits = ({ action, subject, name, detail, actor, ...rest }: Change): Change => ({
  ...rest,
  action: forLink(action),
  subject: forLink(subject),
  name: short(name),
  detail: short(detail),
  actor: { subject: short(actor.subject, SUBJECT_CHARS_MAX), note: short(actor.note), address: short(actor.address) },
})

/** Joins a list into as many details as it takes for nothing to be cut. Each begins with `start`. */
export const inParts = (items: readonly string[], start = ''): readonly string[] => {
  const [parts, room] = [[] as string[], TEXT_CHARS_MAX - start.length]
  for (const item of items) {
    const last = parts.at(-1)
    if (last !== undefined && last.length + item.length + 2 <= room) parts[parts.length - 1] = `${last}, ${item}`
    else parts.push(...(item.match(new RegExp(`.{1,${room}}`, 'gsu')) ?? []))
  }
  return parts.map((part) => start + part)
}

/** Action and subject are in the link itself. */
export const changeLayout = ({ salt, team, name, detail, actor }: Change): Encodable => [
  salt,
  team ?? '',
  short(name),
  short(detail),
  short(actor.subject, SUBJECT_CHARS_MAX),
  short(actor.note),
  short(actor.address),
]

export const readChange = (reader: Reader, link: Pick<Deed, 'action' | 'subject'>): Change => {
  // The reader counts UTF-16 units, and `cutText` code points.
  const text = (name: string, charsMax = TEXT_CHARS_MAX): string => reader.text(name, 2 * charsMax)
  return {
    action: link.action,
    subject: link.subject,
    salt: reader.bytesExactly('salt', SALT_BYTES),
    team: parseDeveloperId(text('team')),
    name: text('name'),
    detail: text('detail'),
    actor: { subject: text('actor', SUBJECT_CHARS_MAX), note: text('note'), address: text('address') },
  }
}

export const hashOfChange = (change: Change): string => base16(hashEncoded([DOMAIN, changeLayout(change)]))
