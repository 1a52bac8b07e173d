/** This node's copy of the bloom filter of a linked registry (X2). */
import type { Clock } from '@rollcall/core'
import type { FilterBits } from '@rollcall/protocol'
import { readerOf } from '@rollcall/search'
import { failed, type LinkClient, type LinkResult } from './link-client.ts'
import { CHANGE_BYTES, conforming, FILTER_BYTES_MAX, type FilterJson, FilterSchema } from './wire.ts'

/** Age beyond which a copy excludes nothing. */
export const FILTER_AGE_MAX_MS = 10_000
/** A large filter over a slow network. Its next changes make it current. */
const TIMEOUT_MS = 60_000
/** The same once a copy is current, so that a lost request does not stop the next ones for long. */
const CHANGES_TIMEOUT_MS = 10_000
/** Each node behind a load balancer has its own versions. With one copy, each change of node would fetch a whole filter. */
const COPIES_MAX = 10

interface Copy extends FilterBits {
  readonly version: string
  readonly mayContain: (term: string) => boolean
}

export class FilterCopy {
  readonly #client: Pick<LinkClient, 'send'>
  readonly #clock: Clock
  /** The one that was confirmed last comes first. */
  #copies: readonly Copy[] = []
  /** Start of the request that confirmed it. */
  #confirmedMs = Number.NEGATIVE_INFINITY
  /** Size of the last answer. */
  receivedBytes = 0

  constructor(client: Pick<LinkClient, 'send'>, clock: Clock) {
    this.#client = client
    this.#clock = clock
  }

  /** Undefined if the link has no filter, or the copy may lack entries that are older than the limit. */
  get current(): Copy | undefined {
    return this.ageMs <= FILTER_AGE_MAX_MS ? this.#copies[0] : undefined
  }

  /** Infinite before the first copy. */
  get ageMs(): number {
    return this.#clock.monotonicMs() - this.#confirmedMs
  }

  async refresh(): Promise<LinkResult<undefined>> {
    const startedMs = this.#clock.monotonicMs()
    const known = this.#copies.map(({ version }) => `"${version}"`).join(', ')
    const answer = await this.#client.send({
      path: '/v1/links/filter?changes=true',
      headers: known === '' ? {} : { 'if-none-match': known },
      bytesMax: 1.4 * FILTER_BYTES_MAX,
      timeoutMs: this.current === undefined ? TIMEOUT_MS : CHANGES_TIMEOUT_MS,
    })
    this.receivedBytes = answer.ok ? answer.value.bytes : 0
    if (!answer.ok) return answer
    const { etag, body } = answer.value
    const json = body && (await conforming(FilterSchema, body))
    const base = this.#copies.find(({ version }) =>
      body === undefined ? etag?.endsWith(`"${version}"`) : version === json?.since,
    )
    const copy = body === undefined ? base : json && copyOf(json, base)
    if (copy === undefined) {
      this.#copies = []
      this.#confirmedMs = Number.NEGATIVE_INFINITY
      return failed('its filter is invalid, or has an unknown format')
    }
    let bytesLeft = FILTER_BYTES_MAX
    this.#copies = [copy, ...this.#copies.filter((other) => runOf(other) !== runOf(copy) && other !== base)]
      .slice(0, COPIES_MAX)
      .filter(({ bytes }) => {
        bytesLeft -= bytes.length
        return bytesLeft >= 0
      })
    this.#confirmedMs = startedMs
    return { ok: true, value: undefined }
  }
}

/** Versions of one node differ only after the last dot. */
const runOf = ({ version }: Copy): string => version.slice(0, version.lastIndexOf('.') + 1)

/** Changes the bytes of `base` in place. Returns undefined if the answer does not fit it. */
const copyOf = ({ version, bits, hashes, since, data }: FilterJson, base: Copy | undefined): Copy | undefined => {
  const bytes = Buffer.from(data, 'base64')
  if (since === undefined) {
    const whole = { bitCount: bits, hashCount: hashes, bytes }
    return bytes.length === Math.ceil(bits / 8) ? { version, mayContain: readerOf(whole), ...whole } : undefined
  }
  if (base?.bitCount !== bits || base.hashCount !== hashes || bytes.length % CHANGE_BYTES !== 0) return undefined
  for (let at = 0; at < bytes.length; at += CHANGE_BYTES) {
    const position = bytes.readUInt32BE(at)
    if (position >= base.bytes.length) return undefined
    base.bytes[position] = bytes.readUInt8(at + CHANGE_BYTES - 1)
  }
  return { ...base, version }
}
