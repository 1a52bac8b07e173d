/** A node of the latest release would show a failing instance as healthy, so that state waits until all nodes know it. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { httpWorkshop } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { operatorOf } from '../access/policy-support.ts'
import { killWithThisProcess, NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { builtRelease } from './build-release.ts'
import { RELEASE } from './release.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-features-'))
const keyFile = join(folder, 'cluster.key')
const release = await builtRelease()
const ends = [() => rmSync(folder, { recursive: true, force: true })]
after(async () => {
  for (const end of ends.reverse()) await end()
})
const eventually = async (what, check) => (await until(60_000, what, check)).value

const install = (name, program) => {
  const link = join(folder, `${name}.js`)
  rmSync(link, { force: true })
  symlinkSync(program, link)
  return link
}
const start = async (name, program, peers) => {
  const settings = [`mesh.cluster_key_file=${keyFile}`]
  const node = new NodeProcess({
    name,
    dataDir: join(folder, name),
    settings,
    join: peers,
    program: install(name, program),
  })
  ends.push(() => node.kill())
  await (await node.start()).ready()
  return node
}
const current = await start('current', ROLLCALL, [])
const old = await start('old', release, [current.mesh])

const { done } = operatorOf(keyFile, () => current)
await done('team create payments')
const token = await done('team token payments -q')
const client = new RollcallClient({ registries: [current.url], token })

/** Starts two replicas, and a watcher that writes to one node. */
const offer = async (name, program, node) => {
  const servers = [await httpWorkshop({ hasSessions: false }), await httpWorkshop({ hasSessions: false })]
  ends.push(...servers.map(({ close }) => close))
  const services = servers.map(({ url }, id) => ({ name, id: `r${id}`, url, callable: true, interval: '1s' }))
  const file = join(folder, `${name}.json`)
  writeFileSync(file, JSON.stringify({ services }))
  const args = ['run', '--file', file, '--key', `${file}.key`, '--token', token, '--registry', node.url]
  const child = spawn(process.execPath, [program, ...args], {
    env: { PATH: process.env.PATH, HOME: folder },
    stdio: 'ignore',
  })
  killWithThisProcess(child)
  ends.push(() => child.kill('SIGKILL') && once(child, 'exit'))
  await eventually(name, async () => (await client.service(`payments/${name}`)).counts.healthy === 2)
  await eventually(`a call of ${name}`, () => client.call(`payments/${name}:picture`))
  return servers
}
const crash = async (name, times) => {
  for (let left = times; left > 0; left--) await assert.rejects(client.call(`payments/${name}:crash`))
}
const stateAt = async ({ url }, name) =>
  (await new RollcallClient({ registries: [url], token }).service(`payments/${name}`)).state

test(`V5, H9: beside a node of ${RELEASE.version} callers move, and the state follows after its upgrade`, async () => {
  const names = { 'at-old': old, 'at-current': current }
  for (const [name, node] of Object.entries(names)) {
    const servers = await offer(name, ROLLCALL, node)
    await crash(name, 7)
    assert.deepEqual(servers.map(({ ran }) => ran.filter(({ name }) => name === 'crash').length).sort(), [2, 5])
    assert.deepEqual([await stateAt(old, name), await stateAt(current, name)], ['healthy', 'healthy'])
  }
  await old.kill('SIGTERM')
  install('old', ROLLCALL)
  await (await old.start()).ready()
  for (const name of Object.keys(names))
    for (const node of [old, current]) await eventually(name, async () => (await stateAt(node, name)) === 'degraded')
})

test(`a watcher of ${RELEASE.version} takes calls as before`, async () => {
  const servers = await offer('of-old', release, current)
  await crash('of-old', 7)
  assert.deepEqual(servers.map(({ ran }) => ran.filter(({ name }) => name === 'crash').length).sort(), [0, 7])
})
