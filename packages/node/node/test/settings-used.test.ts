/** Checks the list of settings against the repository: shipped files are valid and every setting is used. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { MESH_PROTOCOLS, METRICS } from '@rollcall/core'
import { loadConfig, propertyName, SETTINGS, splitKey } from '@rollcall/node'
import { readRepo } from '../../../../scripts/repo.ts'
import { MODULES } from '../src/modules.ts'

const root = fileURLToPath(new URL('../../../..', import.meta.url))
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

test('modules share no name, setting, metric or protocol with each other or with the node', () => {
  const repeated = (names) => names.filter((name, at) => names.indexOf(name) < at)
  const ofModules = (read) => MODULES.flatMap((module) => read(module) ?? [])
  const protocols = ofModules(({ requestProtocol, streamProtocol }) =>
    [requestProtocol ?? [], streamProtocol ?? []].flat(),
  )
  const all = [
    ofModules(({ name }) => name),
    SETTINGS.map(({ key }) => key),
    [...Object.keys(METRICS), ...ofModules(({ metrics = {} }) => Object.keys(metrics))],
    [...MESH_PROTOCOLS, ...protocols],
  ]
  assert.deepEqual(all.flatMap(repeated), [])
})

test('every setting is read by the node, the API or a module', () => {
  const isReader = /^packages\/(?!command)[^/]+\/(?!settings|node\/src\/config)[^/]+\/src\/(?!settings\.ts)/
  const sources = readRepo((path) => isReader.test(path))
    .map(({ text }) => text)
    .join('\n')
  const unread = SETTINGS.map(({ key }) => key).filter((key) => {
    const [section, name] = splitKey(key)
    const property = propertyName(name)
    const member = `\\b(?:${section}|settings)\\.${property}\\b`
    const destructured = `\\b${property}\\b.*\\} = \\S*\\.${section}\\b`
    // The quotas of the relay are read with `caller` or `agent` in a template.
    const inTemplate = `\\{kind\\}${property.replace(/^(?:caller|agent)/, '')}\\b`
    return !new RegExp([member, destructured, inTemplate].join('|')).test(sources)
  })
  assert.deepEqual(unread, [])
})
