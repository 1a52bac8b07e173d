import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { entityIdOf, nobleSigner, type Signer } from '../src/index.ts'
import { CLIENT_VERSION } from '../src/version.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

/** Collects the files that `entry` imports, and the external modules they use. */
function reach(entry: string): { files: Set<string>; modules: Set<string> } {
  const files = new Set<string>()
  const modules = new Set<string>()
  const visit = (path: string): void => {
    if (files.has(path)) return
    files.add(path)
    const withoutTypes = readFileSync(path, 'utf8').replace(/^(?:import|export) type \{[^}]*\} from .*/gm, '')
    for (const [, name = ''] of withoutTypes.matchAll(/^(?:import(?! type)|export|\}).*? from '([^']+)'/gm)) {
      if (name.startsWith('.')) visit(join(dirname(path), name))
      else modules.add(name)
    }
  }
  visit(entry)
  return { files, modules }
}

const bundle = async (entry: string): Promise<string> => {
  const { outputFiles, warnings } = await build({
    entryPoints: [join(root, entry)],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    minify: true,
    conditions: ['@rollcall/source'],
    logLevel: 'silent',
  })
  assert.deepEqual(warnings, [])
  return outputFiles[0]?.text ?? ''
}

test('the main entry imports neither Node modules nor ws, so it runs in browsers', () => {
  const { files, modules } = reach(join(root, 'src/index.ts'))
  assert.ok(files.size > 15, 'the import graph covers the package')
  assert.deepEqual([...modules].sort(), [
    '@rollcall/identity',
    '@rollcall/protocol',
    '@rollcall/utils',
    'eventsource-parser',
  ])
})

test('the entries bundle for browsers, and the fetch-only entry contains no session code', async (t) => {
  const [whole, fetchOnly] = await Promise.all([bundle('src/index.ts'), bundle('src/fetch.ts')])
  for (const text of [whole, fetchOnly]) assert.doesNotMatch(text, /["']node:|\brequire\(/)
  assert.match(whole, /\/v1\/session/)
  assert.doesNotMatch(fetchOnly, /\/v1\/session/)
  t.diagnostic(`${Math.round(whole.length / 1024)} KiB, fetch-only ${Math.round(fetchOnly.length / 1024)} KiB`)
})

test('the version sent to nodes equals that of the package', () => {
  assert.equal(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version, CLIENT_VERSION)
})

test('the main entry exports the type of signers and derives the id of an entity', () => {
  const signer: Signer = nobleSigner(new Uint8Array(32))
  assert.match(entityIdOf('agent', signer.publicKey), /^zns:[0-9a-f]{32}$/)
})
