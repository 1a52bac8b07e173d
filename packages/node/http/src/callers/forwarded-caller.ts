/**
 * The statement by which an edge node tells a full node who its caller is (P3). The token itself never leaves the edge node.
 * Both sides keep statements for a while, so that a request costs no signature.
 */
import { ANONYMOUS, boundTeamsOf, type Clock, type Cluster, holder } from '@rollcall/core'
import {
  base64,
  cutText,
  type DeveloperId,
  DOMAINS,
  decodeWith,
  ERRORS,
  type ErrorCode,
  encode,
  type Failure,
  fail,
  formatSelection,
  fromBase64,
  LIMITS,
  type NodeId,
  nodeIdOf,
  nodePublicKey,
  ok,
  type Reader,
  type Result,
  readScopeNames,
  readSelection,
  readTeams,
  type Selection,
  SIGNATURE_BYTES,
  type Signer,
  scopeNames,
  scopesNamed,
  signedBytes,
  type Verifier,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { Caller } from './caller.ts'

export const CALLER_HEADER = 'x-rollcall-caller'

/** A statement is reused for this long, and accepted for this long plus the skew. */
const REUSE_MS = 10_000
const KEPT_MAX = 2_000
const BYTES_MAX = 13 * 1024
const REJECTION_CHARS_MAX = 500
export const SUBJECT_CHARS_MAX = 1_024

/** Returns a function that writes the header for a caller. */
export const statementWriter = (signer: Signer, clock: Clock): ((caller: Caller, isWrite?: boolean) => string) => {
  const node = nodeIdOf(signer.publicKey)
  const kept = new LruMap<string, string>(KEPT_MAX)
  return ({ principal, address, isDenied }, isWrite = false) => {
    const { subject, scopes, note = '', tools, writesUnder = principal.teams } = principal
    const teams = isWrite ? boundTeamsOf(principal) : principal.teams
    // One who may register for anybody has no `teams` then, but a managed team asks whether the caller writes for it.
    const memberOf = teams.length === 0 ? writesUnder : []
    const narrower = !isWrite && writesUnder.length < teams.length ? [writesUnder] : []
    // A limited token writes for no team.
    const further = tools === undefined ? narrower : [[], formatSelection(tools)]
    const { rejection } = principal
    const issuedAtMs = Math.floor(clock.wallMs() / REUSE_MS) * REUSE_MS
    const items = [
      node,
      issuedAtMs,
      address,
      Number(isDenied),
      subject.slice(0, SUBJECT_CHARS_MAX),
      scopeNames(scopes, tools !== undefined),
      teams,
      [cutText(note, LIMITS.tokenNoteCharsMax), memberOf, ...further],
      ...(rejection === undefined ? [] : [[rejection.code, cutText(rejection.message, REJECTION_CHARS_MAX)]]),
    ]
    return kept.getOrCompute(JSON.stringify(items), () => {
      const payload = encode(items)
      return base64(encode([payload, signer.sign(signedBytes(DOMAINS.caller, payload))]))
    })
  }
}

interface Statement {
  readonly node: NodeId
  readonly issuedAtMs: number
  readonly caller: Caller
}

interface ReaderInit {
  readonly cluster: Pick<Cluster, 'isMember'>
  readonly verifier: Verifier
  readonly clock: Clock
  readonly skewMs: number
}

/** Returns a function that reads the header. A caller with an invalid one is a stranger from nowhere. */
export const statementReader = ({ cluster, verifier, clock, skewMs }: ReaderInit) => {
  const verified = new LruMap<string, Statement>(KEPT_MAX)
  const verify = async (text: string): Promise<Result<Statement>> => {
    const sealed = decodeWith('caller', fromBase64(text) ?? new Uint8Array(), BYTES_MAX, (reader) => ({
      payload: reader.bytes('payload', BYTES_MAX),
      signature: reader.bytesExactly('signature', SIGNATURE_BYTES),
    }))
    const statement = sealed.ok ? decodeStatement(sealed.value.payload) : sealed
    if (!sealed.ok || !statement.ok) return FORGED
    const { payload, signature } = sealed.value
    const { node } = statement.value
    if (!cluster.isMember(node)) return UNKNOWN_NODE
    if (!(await verifier.verify(nodePublicKey(node), signedBytes(DOMAINS.caller, payload), signature))) return FORGED
    verified.set(text, statement.value)
    return statement
  }
  return async (text: string): Promise<Caller> => {
    const known = verified.get(text)
    const statement = known === undefined ? await verify(text) : ok(known)
    if (!statement.ok) return stranger(statement)
    const { node, issuedAtMs, caller } = statement.value
    if (!cluster.isMember(node)) return stranger(UNKNOWN_NODE)
    return Math.abs(clock.wallMs() - issuedAtMs) <= REUSE_MS + skewMs ? caller : stranger(OUTDATED)
  }
}

const FORGED = fail('unauthenticated', `invalid ${CALLER_HEADER}: expected the signature of an edge node`)
const UNKNOWN_NODE = fail('node_not_ready', 'the full node does not know this edge node as a member')
const OUTDATED = fail('clock_skew', 'the clocks of the edge node and the full node differ')

/** A statement that cannot be verified denies nothing, so an open node still answers. */
const stranger = (rejection: typeof FORGED): Caller => ({
  principal: { ...ANONYMOUS, rejection },
  address: '',
  isDenied: false,
})

interface Person {
  readonly note: string
  readonly memberOf: readonly DeveloperId[]
  readonly writesUnder: readonly DeveloperId[] | undefined
  readonly tools: Selection | undefined
}

const readPerson = (reader: Reader): Person => {
  const person = {
    note: reader.text('note', 2 * LIMITS.tokenNoteCharsMax),
    memberOf: readTeams(reader),
    writesUnder: reader.hasMore() ? readTeams(reader) : undefined,
    tools: reader.hasMore() ? readSelection(reader) : undefined,
  }
  reader.skipRest()
  return person
}

/** Why the edge node has not accepted the caller's token. */
const readRejection = (reader: Reader): Failure => {
  const [code, message] = [reader.text('code', 64), reader.text('message', 4 * REJECTION_CHARS_MAX)]
  reader.skipRest()
  return fail(Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : 'unauthenticated', message)
}

const decodeStatement = (payload: Uint8Array): Result<Statement> =>
  decodeWith('caller', payload, BYTES_MAX, (reader) => {
    const [node, issuedAtMs] = [reader.nodeId('node'), reader.uint('issued at')]
    const [address, isDenied] = [reader.text('address', 64), reader.uint('denied', 1) === 1]
    const subject = reader.text('subject', SUBJECT_CHARS_MAX)
    const names = readScopeNames(reader)
    const teams = readTeams(reader)
    const { note, memberOf, writesUnder, tools } = reader.nested('person', readPerson)
    const rights = { subject, scopes: scopesNamed(names, tools !== undefined), teams, ...(tools && { tools }) }
    const rejection = reader.hasMore() ? reader.nested('rejection', readRejection) : undefined
    reader.skipRest()
    const unbound = memberOf.length > 0 && ({ teams: memberOf, isUnbound: true } as const)
    const nobody = rejection === undefined ? ANONYMOUS : { ...ANONYMOUS, rejection }
    const principal =
      subject === ANONYMOUS.subject
        ? nobody
        : holder({ ...rights, note, ...unbound, ...(writesUnder && { writesUnder }) })
    return { node, issuedAtMs, caller: { principal, address, isDenied } }
  })
