import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'
import type { OptAnswer } from 'dns-packet'
import { readQuery, udpBytesMax, writeResponse } from '../../src/dns/message.ts'
import { DOMAIN, queryFor, read } from './kit.ts'

const edns = (fields: Partial<OptAnswer> = {}): OptAnswer => ({
  type: 'OPT',
  name: '.',
  udpPayloadSize: 4096,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
  ...fields,
})

/** Returns the code of the response to a packet, or undefined if there is none. */
const codeFor = (packet: Buffer): number | undefined => {
  const query = readQuery(packet)
  if (query === undefined) return undefined
  const { question } = query
  return read(writeResponse(query, { code: typeof question === 'string' ? question : 'NOERROR' }, 512)).code
}

/** Returns a packet with other header fields or a hand-written question. */
const changed = (packet: Buffer, change: (copy: Buffer) => void): Buffer => {
  const copy = Buffer.from(packet)
  change(copy)
  return copy
}

const rawQuery = (question: number[]): Buffer =>
  Buffer.concat([queryFor('').subarray(0, 12), Buffer.from([...question, 0, 1, 0, 1])])

describe('queries', () => {
  const query = queryFor(`weather.${DOMAIN}`)

  test('responses and fragments are not answered', () => {
    const response = changed(query, (copy) => copy.writeUInt8(0x80, 2))
    assert.equal(codeFor(response), undefined)
    assert.equal(codeFor(query.subarray(0, 11)), undefined)
    assert.equal(codeFor(Buffer.alloc(0)), undefined)
  })

  test('malformed packets are answered with FORMERR', () => {
    const malformed: Record<string, Buffer> = {
      'no question': query.subarray(0, 12),
      'two questions': changed(query, (copy) => copy.writeUInt16BE(2, 4)),
      'an answer': changed(query, (copy) => copy.writeUInt16BE(1, 6)),
      '65,535 additional records': changed(query, (copy) => copy.writeUInt16BE(65_535, 10)),
      'a truncated question': query.subarray(0, query.length - 3),
      'a name that points to itself': rawQuery([0xc0, 12]),
      'a name that points to the header': rawQuery([0xc0, 0]),
      'a label with a dot': rawQuery([3, 97, 46, 98, 0]),
      'a label of invalid UTF-8': rawQuery([1, 0xff, 0]),
      'a reserved kind of label': rawQuery([0x41, 97, 0]),
      'more bytes than a query needs': Buffer.concat([query, Buffer.alloc(512)]),
    }
    for (const [what, packet] of Object.entries(malformed)) assert.equal(codeFor(packet), 1, what)
  })

  test('other operations and newer versions of EDNS are not implemented', () => {
    assert.equal(codeFor(changed(query, (copy) => copy.writeUInt8(0x28, 2))), 4)
    const newer = readQuery(queryFor(DOMAIN, 'A', { additionals: [edns({ ednsVersion: 1 })] }))
    assert.ok(newer !== undefined)
    assert.equal(newer.question, 'BADVERS')
    const [option] = read(writeResponse(newer, { code: 'BADVERS' }, 512)).additionals ?? []
    assert.ok(option?.type === 'OPT')
    assert.equal(option.extendedRcode, 1)
  })

  test('random and damaged packets cause no exception', () => {
    const random = new SeededRandom('packets')
    const full = queryFor(`weather.${DOMAIN}`, 'SRV', { additionals: [edns()] })
    for (let i = 0; i < 5_000; i++) {
      const packet = i % 2 === 0 ? Buffer.from(random.bytes(random.below(80))) : Buffer.from(full)
      for (let changes = random.below(4); changes > 0 && packet.length > 0; changes--)
        packet[random.below(packet.length)] = random.below(256)
      codeFor(packet.subarray(0, packet.length - random.below(3)))
    }
  })
})

describe('responses', () => {
  const answers = Array.from({ length: 100 }, (_, i) => ({
    type: 'A' as const,
    name: DOMAIN,
    ttl: 5,
    data: `10.0.0.${i}`,
  }))

  test('repeat the question in its spelling and the flags of the query', () => {
    const query = readQuery(queryFor('WeAtHeR.Rollcall.internal', 'A', { flags: 0x0110 }))
    assert.ok(query !== undefined)
    const { id, questions, flags } = read(writeResponse(query, { code: 'NOERROR' }, 512))
    assert.deepEqual([id, questions?.[0]?.name, flags], [7, 'WeAtHeR.Rollcall.internal', 0x0510])
  })

  test('keep the addresses that fit, with compressed names, and are not marked as truncated', () => {
    const sizes = [undefined, 100, 900, 4096].map((udpPayloadSize) => {
      const options = udpPayloadSize === undefined ? {} : { additionals: [edns({ udpPayloadSize })] }
      const query = readQuery(queryFor(DOMAIN, 'A', options))
      assert.ok(query !== undefined)
      const response = writeResponse(query, { code: 'NOERROR', answers }, udpBytesMax(query))
      const { flag_tc, answers: sent = [] } = read(response)
      assert.ok(response.length <= udpBytesMax(query) && !flag_tc)
      assert.ok(sent.every(({ name }) => name === DOMAIN))
      return [udpBytesMax(query), sent.length]
    })
    assert.deepEqual(sizes, [
      [512, 29],
      [512, 29],
      [900, 53],
      [1232, 74],
    ])
  })
})
