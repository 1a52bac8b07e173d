import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import type { Log } from '@rollcall/core'
import { NativeVerifier, nativeSigner } from '@rollcall/identity/node'
import { fromBase16 } from '@rollcall/protocol'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { ThreadVerifier } from '../src/signatures/thread-verifier.ts'

interface EdgeVector {
  readonly public_key: string
  readonly message: string
  readonly signature: string
  readonly valid: boolean
}

type Check = readonly [publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array]

const VECTORS = new URL('../../../base/protocol/vectors/ed25519-edge.json', import.meta.url)
const vectors = JSON.parse(readFileSync(VECTORS, 'utf8')) as readonly EdgeVector[]
const checks = vectors.map(
  ({ public_key, message, signature }): Check => [fromBase16(public_key), fromBase16(message), fromBase16(signature)],
)
const signer = nativeSigner(new Uint8Array(32).fill(7))
const signed = (text: string): Check => {
  const message = new TextEncoder().encode(text)
  return [signer.publicKey, message, signer.sign(message)]
}

const warnings: string[] = []
const log: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: (message: string) => warnings.push(message),
  error: (message: string) => warnings.push(message),
}
let verifier: ThreadVerifier

before(async () => {
  verifier = new ThreadVerifier(log)
  await verifier.ready
})

after(() => verifier.stop())

test('I2a: libsodium gives the same answers on edge cases of Ed25519', async () => {
  const answers = await Promise.all(checks.map((check) => verifier.verify(...check)))
  assert.deepEqual(
    answers,
    vectors.map(({ valid }) => valid),
  )
})

test('I2b: libsodium and OpenSSL agree after any mutation', async () => {
  const openssl = new NativeVerifier()
  const bytes = fc.constantFrom(...checks.flat(), ...signed('text'))
  const mutated = fc.tuple(bytes, fc.nat()).map(([from, bit]) => {
    const at = (bit >> 3) % Math.max(1, from.length)
    return bit % 3 === 0 || from.length === 0 ? from : from.with(at, (from[at] ?? 0) ^ (1 << (bit & 7)))
  })
  await fc.assert(
    fc.property(fc.constantFrom(...checks, signed('text')), fc.nat(2), mutated, async (check, part, other) => {
      const altered = check.with(part, other) as unknown as Check
      assert.equal(await verifier.verify(...altered), await openssl.verify(...altered))
    }),
    cases(1_000),
  )
})

test('answers each of many checks, and those under way when the thread ends', async () => {
  const own = new ThreadVerifier(log)
  await own.ready
  const texts = Array.from({ length: 200 }, (_, number) => `text ${number}`)
  const answers = texts.map((text, number) => {
    const [publicKey, message, signature] = signed(text)
    return own.verify(publicKey, message, number % 5 === 0 ? signature.with(3, 1) : signature)
  })
  await own.stop()
  assert.deepEqual(
    await Promise.all(answers),
    texts.map((_, number) => number % 5 !== 0),
  )
  assert.equal(await own.verify(...signed('later')), true)
  assert.deepEqual(warnings, [])
})
