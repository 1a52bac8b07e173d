import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'

/** Returns all modules imported by a file of src/, directly or indirectly. */
const importsOf = (file: string, seen = new Set<string>()): string[] => {
  if (seen.has(file)) return []
  seen.add(file)
  const source = readFileSync(new URL(`../src/${file}`, import.meta.url), 'utf8')
  return [...source.matchAll(/from '([^']+)'/g)].flatMap(([, name = '']) =>
    name.startsWith('./') ? importsOf(name.slice(2), seen) : [name],
  )
}

test('the main entry runs in browsers: it imports no Node modules', () => {
  const imported = [...new Set(importsOf('index.ts'))].sort()
  assert.deepEqual(imported, [
    '@noble/curves/ed25519.js',
    '@noble/hashes/sha2.js',
    '@noble/hashes/utils.js',
    '@rollcall/protocol',
  ])
  assert.ok(importsOf('node.ts').includes('node:crypto'))
})
