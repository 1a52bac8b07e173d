import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decodeWith, type Encodable, encode, type Reader, type Result, utf8 } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './cases.ts'
import { codeOf, failureOf, fromHex, hex, node, readAny, unwrap } from './kit.ts'

/** Reads an array with one field of any type. */
const decodeAny = (bytes: Uint8Array): Result<Encodable> => decodeWith('sample', bytes, 1_000_000, readAny)

const decodeOne = (value: Encodable): Result<Encodable> => decodeAny(encode([[value]]))
const rejected = (hexText: string): void => assert.equal(codeOf(decodeAny(fromHex(hexText))), 'malformed')

const encodable: fc.Arbitrary<Encodable> = fc.letrec<{ value: Encodable }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.constant(null),
    fc.maxSafeNat(),
    fc.string({ unit: 'binary' }),
    fc.uint8Array(),
    fc.array(tie('value')),
  ),
})).value

describe('G2: one value has one encoding', () => {
  const known: readonly (readonly [Encodable, string])[] = [
    [0, '00'],
    [23, '17'],
    [24, '1818'],
    [255, '18ff'],
    [256, '190100'],
    [65_535, '19ffff'],
    [65_536, '1a00010000'],
    [2 ** 32, '1b0000000100000000'],
    [Number.MAX_SAFE_INTEGER, '1b001fffffffffffff'],
    [null, 'f6'],
    ['', '60'],
    ['ü', '62c3bc'],
    ['水', '63e6b0b4'],
    [new Uint8Array(), '40'],
    [Uint8Array.of(1, 2, 3, 4), '4401020304'],
    [[], '80'],
    [[1, [2, 3], [4, 5]], '8301820203820405'],
  ]
  for (const [value, expected] of known) {
    test(`RFC 8949: ${JSON.stringify(value)} is ${expected}`, () => assert.equal(hex(encode(value)), expected))
  }

  test('decoding returns the encoded value', async () => {
    await fc.assert(
      fc.property(encodable, (value) => assert.deepEqual(unwrap(decodeOne(value)), [value])),
      cases(100),
    )
  })

  test('only the encoding of a value decodes to it', async () => {
    const nearly = fc.tuple(encodable, fc.nat(), fc.nat(255)).map(([value, at, byte]) => {
      const bytes = encode([[value]])
      return bytes.with(at % bytes.length, byte)
    })
    await fc.assert(
      fc.property(fc.oneof(nearly, fc.uint8Array()), (bytes) => {
        const result = decodeAny(bytes)
        if (result.ok) assert.equal(hex(encode([result.value])), hex(bytes))
      }),
      cases(400),
    )
  })
})

describe('malformed input is rejected without a throw', () => {
  const second: Record<string, string> = {
    'an integer that is not minimally encoded': '81811800',
    'a length that is not minimally encoded': '81815801ff',
    'an array length that is not minimally encoded': '81980100',
    'a text length that is not minimally encoded': '8181780161',
    'a list of indefinite length': '819f00ff',
    'a text of indefinite length': '81817f6161ff',
    'bytes of indefinite length': '81815f4161ff',
    'a half float that is an integer': '8181f93c00',
    'a double that is an integer': '8181fb3ff0000000000000',
    'minus zero': '8181f98000',
    'not a number': '8181f97e00',
    infinity: '8181f97c00',
    'a negative integer': '818120',
    'an integer beyond 2^53': '81811b0020000000000000',
    undefined: '8181f7',
    true: '8181f5',
    'a simple value': '8181f820',
    'a map': '8181a0',
    'a map with a key twice': '8181a2616101616102',
    'a tag': '8181c000',
    'a text that is not UTF-8': '818161ff',
    'a text with an encoded surrogate': '818163eda080',
    'a long text that is not UTF-8': `81817828${'61'.repeat(39)}ff`,
    'trailing bytes': '818000',
    'empty input': '',
    'a truncated array': '8182',
    'a truncated text': '81816261',
    'a length beyond memory': '81819b001fffffffffffff',
    'a break': 'ff',
  }
  for (const [name, bytes] of Object.entries(second)) test(name, () => rejected(bytes))

  test('a byte order mark is preserved', () => {
    assert.deepEqual(unwrap(decodeOne('\ufeffa')), ['\ufeffa'])
    assert.deepEqual(unwrap(decodeOne(`\ufeff${'a'.repeat(40)}`)), [`\ufeff${'a'.repeat(40)}`])
  })

  test('the replacement character is an ordinary character', () => {
    assert.deepEqual(unwrap(decodeOne('a\ufffdb')), ['a\ufffdb'])
  })

  test('unlimited nesting', () => rejected('81'.repeat(200_000)))

  test('random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => assert.ok('ok' in decodeAny(bytes))),
      cases(100),
    )
  })

  test('a view of a larger buffer is decoded correctly', () => {
    const bytes = Buffer.concat([Buffer.alloc(3, 0xff), encode([[Uint8Array.of(1, 2)]]), Buffer.alloc(3, 0xff)])
    const value = unwrap(decodeAny(bytes.subarray(3, -3)))
    assert.deepEqual(value, [Uint8Array.of(1, 2)])
    bytes.fill(0)
    assert.deepEqual(value, [Uint8Array.of(1, 2)])
  })

  // The bytes after each head are not valid CBOR, so decoding them would cause a different error.
  const heads: Record<string, readonly [head: string, read: (reader: Reader) => unknown, message: RegExp]> = {
    'a list': [
      '9a007ffffa',
      (reader) => reader.list('all', 4_096, (items) => items.uint('one')),
      /list of at most 4096/,
    ],
    'a text': ['7a007ffffa', (reader) => reader.text('name', 100), /string of at most 100/],
    'a byte string': ['5a007ffffa', (reader) => reader.bytes('key', 32), /at most 32 bytes/],
    'an array in place of an integer': ['9a007ffffa', (reader) => reader.uint('count'), /count is not an integer/],
  }
  for (const [name, [head, read, message]] of Object.entries(heads)) {
    test(`G6: ${name} is rejected by its head before its content is decoded`, () => {
      const failure = failureOf(decodeWith('sample', fromHex(`81${head}${'ff'.repeat(100)}`), 1_000, read))
      assert.match(failure.message, message)
    })
  }

  test('more bytes than the limit are rejected before decoding', () => {
    const tooLong = failureOf(decodeWith('sample', new Uint8Array(11), 10, () => assert.fail('decoded')))
    assert.equal(tooLong.code, 'payload_too_large')
    assert.match(tooLong.message, /sample has 11 bytes, at most 10/)
  })
})

describe('errors of a reader name the field', () => {
  const read = <T>(value: Encodable, take: (reader: Reader) => T): Result<T> =>
    decodeWith('sample', encode(value), 1_000, take)
  const rejects = (value: Encodable, take: (reader: Reader) => unknown, message: RegExp): void => {
    const failure = failureOf(read(value, take))
    assert.equal(failure.code, 'malformed')
    assert.match(failure.message, message)
  }

  test('integers above their maximum', () => {
    assert.equal(unwrap(read([7], (reader) => reader.uint('count', 7))), 7)
    rejects([8], (reader) => reader.uint('count', 7), /count is not an integer from 0 to 7/)
    rejects(['7'], (reader) => reader.uint('count'), /count/)
  })

  test('strings above their length', () => {
    assert.equal(unwrap(read(['abc'], (reader) => reader.text('name', 3))), 'abc')
    rejects(['abcd'], (reader) => reader.text('name', 3), /name is not a string of at most 3/)
    rejects([utf8('abc')], (reader) => reader.text('name', 3), /name/)
  })

  test('byte strings above their length or of a wrong length', () => {
    assert.equal(unwrap(read([new Uint8Array(3)], (reader) => reader.bytes('key', 3))).length, 3)
    rejects([new Uint8Array(4)], (reader) => reader.bytes('key', 3), /at most 3 bytes/)
    rejects([new Uint8Array(2)], (reader) => reader.bytesExactly('key', 3), /key is not 3 bytes/)
    rejects(['abc'], (reader) => reader.bytesExactly('key', 3), /key/)
  })

  test('values outside a closed set', () => {
    assert.equal(unwrap(read(['b'], (reader) => reader.oneOf('kind', ['a', 'b']))), 'b')
    rejects(['c'], (reader) => reader.oneOf('kind', ['a', 'b']), /kind is not one of a, b/)
    rejects(['toString'], (reader) => reader.oneOf('kind', ['a', 'b']), /kind/)
  })

  test('lists above their length', () => {
    assert.deepEqual(unwrap(read([[1, 2]], (reader) => reader.list('all', 2, (items) => items.uint('one')))), [1, 2])
    rejects(
      [[1, 2, 3]],
      (reader) => reader.list('all', 2, (items) => items.uint('one')),
      /all is not a list of at most 2/,
    )
    rejects([1], (reader) => reader.list('all', 2, (items) => items.uint('one')), /all/)
    rejects([[1]], (reader) => reader.list('all', 2, () => 0), /additional fields/)
  })

  test('optional fields', () => {
    const take = (reader: Reader): number | undefined => reader.optional(() => reader.uint('count'))
    assert.equal(unwrap(read([null], take)), undefined)
    assert.equal(unwrap(read([1], take)), 1)
    rejects(['x'], take, /count/)
  })

  test('node ids', () => {
    assert.equal(unwrap(read([node], (reader) => reader.nodeId('origin'))), node)
    rejects(['12D3KooW'], (reader) => reader.nodeId('origin'), /origin is not a node id/)
  })

  test('isLast detects the short form of a message', () => {
    const take = (reader: Reader): number =>
      reader.isLast() ? reader.uint('short') : reader.uint('long') + reader.uint('more')
    assert.equal(unwrap(read([1], take)), 1)
    assert.equal(unwrap(read([1, 2], take)), 3)
    rejects([1, 2, 3], take, /additional fields/)
    rejects([], take, /long is missing/)
  })

  test('missing and additional fields', () => {
    rejects([], (reader) => reader.uint('count'), /count is missing/)
    rejects([1, 2], (reader) => reader.uint('count'), /additional fields/)
    rejects([[1, 2]], (reader) => reader.nested('inner', (inner) => inner.uint('count')), /additional fields/)
    rejects('text', (reader) => reader.uint('count'), /sample is not an array/)
    rejects([1], (reader) => reader.nested('inner', (inner) => inner.uint('count')), /inner is not an array/)
  })
})
