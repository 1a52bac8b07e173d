/** Tests that the configurations of all releases still load. The files in `config` are those that they shipped. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { type Environment, environmentName, loadConfig, type NodeOptions, showConfig } from '@rollcall/node'

const folder = fileURLToPath(new URL('config', import.meta.url))

const load = (options: NodeOptions, environment: Environment = {}) => {
  const loaded = loadConfig({ name: 'a', ...options }, environment)
  return loaded.ok ? loaded : assert.fail(loaded.problems.join('\n'))
}

const DEPRECATED: Readonly<Record<string, readonly [value: string, successor: RegExp]>> = {
  'mesh.psk_file': ['swarm.key', /everyone who holds it can admit nodes.*mesh\.cluster_key_file/],
  'mesh.allow_peers': ['12D3KooWRfG6WHvJMo1GzQJYyc5u3K4HiiCXhorWrVZXjQWhzCsC', /rollcall cluster invite/],
  'heartbeat.sweep_interval_seconds': ['2', /heartbeat\.inactive_threshold_seconds/],
  'heartbeat.restart_grace_seconds': ['3', /heartbeat\.interval_seconds/],
}

test('every file of a release loads, and only deprecated settings cause warnings', () => {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.toml'))
  assert.ok(files.length >= 15)
  for (const file of files) {
    const warned = load({ config: join(folder, file) }).warnings.map((warning) => warning.split(' ')[0])
    assert.deepEqual(warned, file === join('6e4ca93', 'default.toml') ? Object.keys(DEPRECATED) : [], file)
  }
})

/** Limits whose default has grown. */
const RAISED = ['cards.max_bytes=1048576']

test('no other default of a release has changed, and each of its bounds is still accepted', () => {
  for (const release of readdirSync(folder)) {
    const config = join(folder, release, 'default.toml')
    assert.deepEqual(load({ config, set: RAISED }).config, load({}).config, release)
    const ranges = [...readFileSync(config, 'utf8').matchAll(/(?<!port) from (\S+) to (\S+)\.\s(?:# )?(ROLLCALL_\w+)/g)]
    assert.ok(ranges.length > 30)
    for (const [, min, max, variable = ''] of ranges) {
      for (const bound of [min, max]) {
        const loaded = loadConfig({}, { [variable]: bound })
        const outOfRange = loaded.ok ? [] : loaded.problems.filter((problem) => problem.includes(variable))
        assert.deepEqual(outOfRange, [])
      }
    }
  }
})

test('deprecated settings work in flags and variables, with a warning that names the successor', () => {
  for (const [key, [value, successor]] of Object.entries(DEPRECATED)) {
    for (const { warnings } of [load({ set: [`${key}=${value}`] }), load({}, { [environmentName(key)]: value })]) {
      assert.match(warnings.join(), new RegExp(`^${key} \\(.+\\) is deprecated`))
      assert.match(warnings.join(), successor)
    }
    assert.ok(showConfig({}, {}).some((shown) => shown.key === key))
  }
})

test('comments need not be UTF-8, but values must', (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'rollcall-config-'))
  t.after(() => rmSync(scratch, { recursive: true }))
  const config = join(scratch, 'node.toml')
  writeFileSync(config, '# Zürich\n[log]\nlevel = "warn"\n', 'latin1')
  assert.equal(load({ config }).config.log.level, 'warn')
  writeFileSync(config, '[node]\nname = "Zürich"\n', 'latin1')
  assert.throws(() => load({ config }), /is not UTF-8/)
})

test('L11: a threshold that only the first release accepted lowers the skew', () => {
  const { config, warnings } = load({ set: ['heartbeat.inactive_threshold_seconds=240'] })
  assert.deepEqual([config.heartbeat.inactiveThresholdSeconds, config.heartbeat.maxClockSkewSeconds], [240, 45])
  assert.match(warnings.join(), /^using heartbeat\.max_clock_skew_seconds = 45 instead of 60/)
})
