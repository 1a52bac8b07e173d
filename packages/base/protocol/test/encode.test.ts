import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { encode as ofLibrary } from 'cborg'
import { encode, hashEncoded } from '../src/encoding/encode.ts'
import { fromUtf8, utf8 } from '../src/text/text.ts'

const EDGES = [0, 1, 23, 24, 64, 65, 128, 129, 255, 256, 65_535, 65_536]
const NUMBERS = [...EDGES, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 1_798_000_000_123, Number.MAX_SAFE_INTEGER, -1, 1.5]
const TEXTS = EDGES.flatMap((length) => ['', 'é', '\u0100', '😀', '\ud83d'].map((last) => 'a'.repeat(length) + last))

test('values are encoded as a general library of CBOR does it', () => {
  const bytes = EDGES.map((length) => Uint8Array.from({ length }, (_, at) => at))
  const values = [null, ...NUMBERS, ...TEXTS, ...bytes, ...EDGES.map((length) => Array(length).fill(7))]
  for (const value of [...values, values, [[values], null]])
    assert.equal(Buffer.compare(encode(value), ofLibrary(value)), 0, String(value).slice(0, 40))
})

test('the numbers that the library encodes keep their bytes in each of its versions', () => {
  const expected = [
    [-1, '20'],
    [-25, '3818'],
    [-(2 ** 32) - 1, '3b0000000100000000'],
    [1.5, 'f93e00'],
    [100_000.5, 'fa47c35040'],
    [0.1, 'fb3fb999999999999a'],
    [2 ** 53, 'fa5a000000'],
    [Number.POSITIVE_INFINITY, 'f97c00'],
    [Number.NaN, 'f97e00'],
  ]
  assert.deepEqual(
    expected.map(([value]) => [value, encode(value).toHex()]),
    expected,
  )
})

test('a message keeps its bytes when the next one is encoded', () => {
  const first = encode(['first'])
  encode(['other'])
  assert.deepEqual([...first], [...ofLibrary(['first'])])
})

test('the hash of a value is that of its encoding, also after a longer one', () => {
  const values = [TEXTS, ['short'], NUMBERS, null]
  const hashes = values.map(hashEncoded)
  assert.deepEqual(
    hashes.map((hash) => Buffer.from(hash).toString('hex')),
    values.map((value) => createHash('sha256').update(ofLibrary(value)).digest('hex')),
  )
})

test('texts of any length and script are converted as the engine does it', () => {
  for (const text of TEXTS) {
    assert.deepEqual(utf8(text), new TextEncoder().encode(text))
    assert.equal(fromUtf8(utf8(text)), text.toWellFormed())
  }
  assert.equal(fromUtf8(Uint8Array.of(0x61, 0xe9)), undefined)
})
