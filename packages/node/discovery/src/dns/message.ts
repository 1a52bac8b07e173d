/** Reads DNS queries and writes responses (RFC 1035, RFC 6891). */
import {
  type Answer,
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  type OptAnswer,
  type Question,
  TRUNCATED_RESPONSE,
} from 'dns-packet'
import { HEADER_BYTES, RecordsWriter } from './records-writer.ts'

export type ResourceRecord = Answer

/** Response codes. Those above 15 need EDNS. */
const CODES = { NOERROR: 0, FORMERR: 1, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5, BADVERS: 16 } as const
export type Code = keyof typeof CODES

export interface Query {
  readonly id: number
  /** Flags that the response repeats. */
  readonly flags: number
  /** The question, or the code of the response if there is no valid one. */
  readonly question: Question | Code
  readonly edns: OptAnswer | undefined
}

export interface Reply {
  readonly code: Code
  readonly answers?: readonly ResourceRecord[]
  readonly authorities?: readonly ResourceRecord[]
  /** Addresses of the targets of SRV records. */
  readonly additionals?: readonly ResourceRecord[]
}

/** Maximum size of a query. Names have at most 255 bytes, and options of EDNS are short. */
export const QUERY_BYTES_MAX = 512
/** An OPT record and a signature. */
const ADDITIONALS_MAX = 2
/** Maximum response over UDP without EDNS. */
export const PLAIN_BYTES_MAX = 512
/** Maximum response over UDP with EDNS. Networks may fragment larger ones, and attackers could amplify more traffic. */
export const EDNS_BYTES_MAX = 1232

const RESPONSE_FLAG = 0x8000
const OPCODE = 0x7800
/** Opcode, recursion desired, checking disabled. */
const REPEATED_FLAGS = 0x7910
const DNSSEC_OK = 0x8000

/** Reads a packet. Returns undefined for anything that must not be answered. Never throws. */
export const readQuery = (packet: Buffer): Query | undefined => {
  if (packet.length < HEADER_BYTES) return undefined
  const flags = packet.readUInt16BE(2)
  // An answer to a response could start an endless exchange between two servers.
  if ((flags & RESPONSE_FLAG) !== 0) return undefined
  const head = { id: packet.readUInt16BE(0), flags: flags & REPEATED_FLAGS, edns: undefined }
  if ((flags & OPCODE) !== 0) return { ...head, question: 'NOTIMP' }
  return { ...head, ...(readSections(packet) ?? { question: 'FORMERR' }) }
}

const readSections = (packet: Buffer): Pick<Query, 'question' | 'edns'> | undefined => {
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((at) => packet.readUInt16BE(at))
  const isPlain = questions === 1 && answers === 0 && authorities === 0 && (additionals ?? 0) <= ADDITIONALS_MAX
  if (!isPlain || packet.length > QUERY_BYTES_MAX) return undefined
  try {
    const { questions: [question] = [], additionals = [] } = decode(packet)
    if (question === undefined || !isRepeatable(question, packet)) return undefined
    const edns = additionals.find((record) => record.type === 'OPT')
    return { question: edns === undefined || edns.ednsVersion === 0 ? question : 'BADVERS', edns }
  } catch {
    // The codec throws for malformed records.
    return undefined
  }
}

/** A response contains the question byte by byte. The codec changes invalid UTF-8 and labels that contain dots. */
const isRepeatable = (question: Question, packet: Buffer): boolean => {
  const repeated = encode({ questions: [question] }).subarray(HEADER_BYTES)
  return repeated.equals(packet.subarray(HEADER_BYTES, HEADER_BYTES + repeated.length))
}

/** Returns the maximum size of a response over UDP. */
export const udpBytesMax = ({ edns }: Query): number =>
  Math.min(EDNS_BYTES_MAX, Math.max(PLAIN_BYTES_MAX, edns?.udpPayloadSize ?? 0))

/**
 * Writes a response with the records that fit into `bytesMax`. Each SRV record comes with the address of its target.
 *
 * A part of the addresses is not marked as truncated: any of them serves a client, and HAProxy discards such a response.
 * It accepts truncated SRV records, and other clients then get more of them over TCP.
 */
export const writeResponse = ({ id, flags, question, edns }: Query, reply: Reply, bytesMax: number): Buffer => {
  const { code, answers = [], authorities = [], additionals = [] } = reply
  const isAuthoritative = code === 'NOERROR' || code === 'NXDOMAIN'
  const questions = typeof question === 'string' ? [] : [question]
  const ownFlags = flags | (isAuthoritative ? AUTHORITATIVE_ANSWER : 0) | (CODES[code] & 15)
  const head = encode({ type: 'response', id, flags: ownFlags, questions })
  const writer = new RecordsWriter(questions[0]?.name)
  const options = edns === undefined ? [] : [encode({ additionals: [ednsFor(edns, code)] }).subarray(HEADER_BYTES)]
  const addresses = new Map(additionals.map((record) => [record.name, record]))
  const records: Buffer[] = []
  const extras: Buffer[] = []
  let offset = head.length
  let room = bytesMax - offset - (options[0]?.length ?? 0)
  for (const record of [...answers, ...authorities]) {
    const bytes = writer.write(record, offset)
    const address = record.type === 'SRV' ? addresses.get(record.data.target) : undefined
    const extra = address && writer.write(address, 0)
    room -= bytes.length + (extra?.length ?? 0)
    if (room < 0) break
    offset += bytes.length
    records.push(bytes)
    if (extra !== undefined) extras.push(extra)
  }
  const hasAddresses = records.length > 0 && (answers[0]?.type === 'A' || answers[0]?.type === 'AAAA')
  if (records.length < answers.length + authorities.length && !hasAddresses)
    head.writeUInt16BE(RESPONSE_FLAG | ownFlags | TRUNCATED_RESPONSE, 2)
  const answerCount = Math.min(records.length, answers.length)
  const counts = [answerCount, records.length - answerCount, extras.length + options.length]
  for (const [section, count] of counts.entries()) head.writeUInt16BE(count, 6 + 2 * section)
  return Buffer.concat([head, ...records, ...extras, ...options])
}

const ednsFor = ({ flags }: OptAnswer, code: Code): OptAnswer => ({
  type: 'OPT',
  name: '.',
  udpPayloadSize: EDNS_BYTES_MAX,
  extendedRcode: CODES[code] >> 4,
  ednsVersion: 0,
  flags: flags & DNSSEC_OK,
  flag_do: (flags & DNSSEC_OK) !== 0,
  options: [],
})
