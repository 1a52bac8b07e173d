/** Checks the list of settings against the repository: shipped files are valid and every setting is used. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { loadConfig, propertyName, SETTINGS, splitKey } from '@rollcall/node'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const defaultToml = join(root, 'deploy/config/default.toml')

test('the default file gives the same configuration as no file', () => {
  const withFile = loadConfig({ config: defaultToml, name: 'a' }, {})
  const without = loadConfig({ name: 'a' }, {})
  assert.ok(withFile.ok && without.ok)
  assert.deepEqual(withFile.config, without.config)
})

test('every shipped configuration is valid', () => {
  const folder = join(root, 'deploy/config')
  const files = readdirSync(folder).filter((name) => name.endsWith('.toml'))
  assert.ok(files.length >= 5)
  for (const name of files) {
    const loaded = loadConfig({ config: join(folder, name) }, {})
    assert.deepEqual(loaded.ok ? [] : loaded.problems, [], name)
  }
})

test('every setting is used outside the configuration module', () => {
  const folder = join(root, 'packages/node/src')
  const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.startsWith('config'))
    .map((path) => readFileSync(join(folder, path), 'utf8'))
    .join('\n')
  const unread = SETTINGS.flatMap((setting) => ('deprecated' in setting ? [] : [setting.key])).filter((key) => {
    const [section, name] = splitKey(key)
    return !new RegExp(`\\b${section}\\.${propertyName(name)}\\b`).test(sources)
  })
  assert.deepEqual(unread, [])
})
