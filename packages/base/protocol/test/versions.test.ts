/** Handling of messages from newer versions: unknown content is rejected or ignored, never misinterpreted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  decodeDelta,
  ERRORS,
  encodeDelta,
  operationContent,
  PROTOCOL_VERSION,
  PROTOCOL_VERSION_MIN,
  parseClientFrame,
  parseProfile,
} from '@rollcall/protocol'
import { codeOf, failureOf, id, nativeBeat, recordOf, registration, unwrap } from './kit.ts'

const hello = { type: 'hello', entities: [id], protocol: PROTOCOL_VERSION, client: 'test' }
const parse = (frame: object) => parseClientFrame(JSON.stringify(frame))

test('Version banners that cry wolf: all supported versions are accepted, and the error for others lists them', () => {
  for (let protocol = PROTOCOL_VERSION_MIN; protocol <= PROTOCOL_VERSION; protocol++) {
    assert.ok(parse({ ...hello, protocol }).ok)
  }
  for (const protocol of [PROTOCOL_VERSION_MIN - 1, PROTOCOL_VERSION + 1]) {
    const { code, message } = failureOf(parse({ ...hello, protocol }))
    assert.equal(code, 'protocol_incompatible')
    assert.match(message, new RegExp(`${protocol} .* ${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION}`))
  }
  assert.match(ERRORS.protocol_incompatible.remedy, /\w+ \w+/)
})

test('Version banners that cry wolf: unknown fields are ignored in frames and preserved in signed texts', () => {
  assert.deepEqual(unwrap(parse({ ...hello, colour: 'blue' })), hello)
  const operation = registration({ colour: 'blue' })
  const record = recordOf(operation)
  assert.equal(unwrap(operationContent(operation)).body.colour, 'blue')
  assert.ok(parseProfile(unwrap(operationContent(operation)).body).ok)
  assert.ok(Buffer.from(record.bytes).includes('blue'))
})

test('Version banners that cry wolf: a beat of unknown kind is rejected, not misinterpreted', () => {
  const bytes = encodeDelta({ kind: 'beat', id, beat: nativeBeat() })
  // The delta array, its kind, the packed id of 16 bytes with its length, and the beat array.
  const at = 1 + 1 + 17 + 1
  assert.equal(bytes[at], 0)
  for (const kind of [4, 5, 23]) assert.equal(codeOf(decodeDelta(bytes.with(at, kind))), 'malformed', `${kind}`)
})
