/** What the pipeline is given, and the steps in which the two kinds of sessions differ. */

import type { CallEnvelope, CallFailure, Frame } from '@rollcall/protocol'
import type { Access } from './logins/access.ts'
import type { Offer } from './offer/offered.ts'
import type { CalledServer, Link } from './sessions/called-server.ts'
import type { Session } from './sessions/session.ts'
import type { TaskEnds } from './tasks/task-ends.ts'
import type { TaskIds } from './tasks/task-ids.ts'

export interface Incoming {
  readonly envelope: CallEnvelope
  /** Aborts when the caller has left. */
  readonly signal: AbortSignal
  /** Returns a promise while the caller does not read. */
  readonly write: (frame: Frame) => Promise<void> | undefined
}

export interface Judged extends Incoming {
  /** Each step adds what it learns about the health of the server. */
  readonly seen: Seen
}

/** A request that the owner allows. */
export interface Admitted extends Judged {
  readonly server: CalledServer
  /** Present if the server gets anything that depends on the caller. */
  readonly access: Access | undefined
  readonly taskIds: TaskIds
  readonly taskEnds: TaskEnds
  /** As of now, because a stream can outlive the offer with which it began. */
  offer(): Offer
  /** The secrets that `write` masks. */
  keys(): readonly string[]
}

/** `answered`: the last frame is written. */
export type Served = 'answered' | CallFailure

export interface Exchange {
  /** Tells the sessions of a caller apart. */
  readonly sessionName: string
  /** Answers a request whose method is not offered. */
  refuse(why: string): Served
  /** Returns undefined if the request needs the server. */
  shortcut(session: Session | undefined): Served | undefined
  open(signal: AbortSignal): Promise<Link>
  /** Returns the fingerprint of the called tool in this session, if that is known. Nothing has run if it throws. */
  fingerprintIn(session: Session, link: Link, signal: AbortSignal): Promise<string | undefined>
  /** @throws Error, or `NotSent` if nothing has run. */
  send(session: Session, link: Link, ending: AbortController): Promise<Served>
}

/** What the path of a request has learned from the server. */
export interface Seen {
  /** Of the answer over HTTP. */
  status?: number | undefined
  /** Of its JSON-RPC error. */
  code?: number | undefined
  /** Why the server gave no answer. Absent if the watcher or the caller has ended the request. */
  error?: unknown
  /** The error came from the request itself, and not from the greeting or the listing before it. */
  isSent?: boolean
  /** The server is told who calls, and so may refuse only this caller. */
  isPersonal?: boolean
}
