/** The clients declare the fields of a record again, for their users' editors. They must not miss one. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { MERGED_FIELDS, PROFILE_FIELDS } from '@rollcall/protocol'

const namesIn = (path: string, block: RegExp, name: RegExp): string[] => {
  const text = block.exec(readFileSync(new URL(`../packages/${path}`, import.meta.url), 'utf8'))?.[0] ?? ''
  return Array.from(text.matchAll(name), (match) => match[1] ?? '').sort()
}

test('both clients know every field of a record', () => {
  const fields = PROFILE_FIELDS.toSorted()
  assert.deepEqual(
    namesIn('clients/client/src/answers.ts', /interface EntityFields \{[^}]+/, /readonly (\w+)\?/g),
    fields,
  )
  const python = namesIn('python/src/rollcall/client.py', /FIELDS = frozenset\([^)]+/, /"(\w+)"/g)
  assert.deepEqual([...python, 'name'].sort(), fields)
})

test('V1: the fields that every version merges by name never change', () => {
  assert.equal(
    MERGED_FIELDS.join(' '),
    'name entity_url category tags summary service_endpoint openapi_url entity_pricing capability_summary entity_name version',
  )
})
