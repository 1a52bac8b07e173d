import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { sha256 } from '../src/index.ts'
import { cases } from './cases.ts'

test('SHA-256 matches OpenSSL for any number of parts and after earlier hashes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 1_000, size: '+1' }), { maxLength: 5 }), (parts) => {
      const known = createHash('sha256').update(Buffer.concat(parts)).digest()
      const hash = sha256(...parts)
      assert.deepEqual(Buffer.from(hash), known)
      // Later hashes must not change returned results.
      sha256(Uint8Array.of(1))
      assert.deepEqual(Buffer.from(hash), known)
    }),
    cases(100),
  )
})
