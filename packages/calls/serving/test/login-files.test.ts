import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { LoginFiles } from '../src/logins/files.ts'

/** As release 0.5.0 writes it. Every later release must read it. */
const FORMAT_2 = {
  format: 2,
  keyId: 'fa4e1b6927d9ce1b',
  nonce: '5LCe0des/eex2FW5',
  data: '/bK5P2hyzOtVH3mSW8YVqIc4nQq0URj+nrhXLpKyXrPaKKO0TRnMmfsx5Xm2wxXTn3rpLZFRj3eHxvrKwX2ovMOOxxpRLdRqOtWE9J5qH7E1YPWis3f9XkcghNB6VilNHP10lhtkC4MDofWD8ndhBX52Id/udl2LlQAYZz1wC+kDrMHYrvLBCVIsHsdJC43E538=',
}

test('a file of format 2 opens with its key, and a damaged one beside it does not count as a wrong key', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-logins-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const changes = {
    whole: {},
    cut: { data: FORMAT_2.data.slice(0, -8) },
    other: { nonce: 'A'.repeat(16), keyId: '00' },
  }
  for (const [name, change] of Object.entries(changes))
    writeFileSync(join(folder, name), JSON.stringify({ ...FORMAT_2, ...change }))
  const files = new LoginFiles(folder, 'the-key-of-this-fixture-0123456789')
  assert.deepEqual(
    Object.keys(changes).map((name) => files.read(name)?.saved.key),
    ['key of Zoë', undefined, undefined],
  )
  assert.deepEqual([files.needsOtherKey(), new LoginFiles(folder, 'another').needsOtherKey()], [false, true])
})
