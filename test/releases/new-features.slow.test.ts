/** A node of the latest release would ignore a selection and a guard, so it must never meet one. The tests build on each other. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { StoreView } from '@rollcall/store-level'
import { startAgent } from '../../packages/calls/test/nodes/support/agent.ts'
import { operatorOf } from '../access/policy-support.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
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
const relays = new Map()
const start = async (name, program, peers) => {
  const relay = `127.0.0.1:${await freePort()}`
  const settings = [`mesh.cluster_key_file=${keyFile}`, `relay.listen=${relay}`]
  const node = new NodeProcess({
    name,
    dataDir: join(folder, name),
    settings,
    join: peers,
    program: install(name, program),
  })
  relays.set(node, `http://${relay}`)
  ends.push(() => node.kill())
  return node.start()
}
const current = await start('current', ROLLCALL, [])
await current.ready()
const old = await start('old', release, [current.mesh])
await old.ready()

const { run, done, apply } = operatorOf(keyFile, () => current)
await done('team create payments')
const token = await done('team token payments -q')
const [servers, agent] = [await new ManyServers().start(), await startAgent()]
const site = createServer((_, response) => response.end('shop')).listen(0, '127.0.0.1')
await once(site, 'listening')
ends.push(
  () => servers.stop(),
  agent.close,
  () => site.close().closeAllConnections(),
)
// All programs prefer the old node.
for (const [program, ...words] of [
  [ROLLCALL, '--name', 'agent', '--url', agent.url, '--callable'],
  [release, '--name', 'old-agent', '--url', agent.url, '--callable'],
  [release, '--name', 'old-ledger', '--url', `${servers.url}/mcp/old`, '--callable'],
  [ROLLCALL, '--name', 'ledger', '--url', `${servers.url}/mcp/ledger`, '--callable'],
  [ROLLCALL, '--name', 'shop', '--expose', `${site.address().port}`],
]) {
  const args = [program, 'run', ...words, '--token', token, '--registry', old.url, '--registry', current.url]
  const env = { PATH: process.env.PATH, HOME: folder, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE }
  const child = spawn(process.execPath, args, { env, stdio: 'ignore' })
  killWithThisProcess(child)
  ends.push(() => child.kill('SIGKILL') && once(child, 'exit'))
}

/** Returns the statuses of a call and of a relayed request. */
const statusesAt = async (node, bearer = token) => {
  const headers = { authorization: `Bearer ${bearer}`, 'content-type': 'application/json' }
  const body = JSON.stringify({ id: 'payments/ledger:tide_0' })
  const call = await fetch(`${node.url}/v1/calls`, { method: 'POST', headers, body })
  const relayed = await fetch(`${relays.get(node)}/payments/shop/`, { headers })
  await Promise.all([call.text(), relayed.text()])
  return [call.status, relayed.status]
}
/** Returns the decisions and the rules in a store, as text. */
const rowsOf = async (location) => {
  const view = await StoreView.open(location)
  const rows = (await Array.fromAsync(view.pages())).flat()
  await view.close()
  return rows.flatMap(([table, , value]) =>
    table === 'decision' || table === 'rule' ? Buffer.from(value).toString('latin1') : [],
  )
}
const GUARDED = `
[access]
read = "everyone"
[registration]
policy = "open"
[teams.payments]
[services."payments/guard"]
watchers = ["zns:svc:${'0'.repeat(32)}"]
[services."payments/ledger"]
guard = "payments/guard:check"
[services."payments/shop"]
guard = "payments/guard:check"
`
const NARROW = ['team token payments --tools payments/ledger -q', 'team token payments --scope call,mint -q']
const made = []

const client = new RollcallClient({ registries: [current.url], token })
const startTask = (name, options?) => eventually(name, () => client.startTask(`payments/${name}`, 'which?', options))

test(`R14: beside a node of ${RELEASE.version}, the id of a task stays one that it knows, and a program holds tasks at its watchers`, async () => {
  // With `onStatus`, as in `rollcall call`, the node answers with a stream.
  for (const [name, options] of [['agent'], ['old-agent'], ['old-agent', { onStatus: () => undefined }]]) {
    const task = await startTask(name, options)
    await assert.rejects(task.result(), { message: /waits for an answer: Formal or informal/ })
    assert.match(task.id, /^task_[0-9a-f]{32}$/)
    await task.answer('formal', options)
    assert.match((await task.result()).text, /^Bonjour \(formal\)/)
  }
})

test(`R14b: a watcher of ${RELEASE.version} gets no step of a tool's task, which it would run unlogged and unguarded`, async () => {
  const tool = 'payments/old-ledger:tide_0'
  await eventually(tool, () => client.call(tool))
  const [{ entity_id: id }] = (await client.service('payments/old-ledger')).instances
  const task = client.task(tool, `task_${id.slice(-12)}${'0'.repeat(20)}`)
  await assert.rejects(task.result(), { code: 'feature_unavailable' })
})

test(`V5: no limited token, parent or guard is made while a node of ${RELEASE.version} is a member, even if it is down`, async () => {
  await eventually('both ways through the old node', async () => `${await statusesAt(old)}` === '200,200')
  for (const isDown of [false, true]) {
    if (isDown) await old.kill('SIGTERM')
    for (const line of NARROW) assert.match((await run(line)).stderr, /narrow_tokens at all nodes, and old/)
    assert.match((await apply(GUARDED, '--yes --no-strict')).stderr, /guards at all nodes, and old/)
  }
})

test(`after its upgrade they are made, and ${RELEASE.version} does not open the store`, async () => {
  install('old', ROLLCALL)
  await (await old.start()).ready()
  for (const line of NARROW) made.push(await eventually(line, () => done(line)))
  assert.match((await startTask('agent')).id, /^task_[0-9a-f]{32}_/)
  made.push(await done('team token payments -q', { token: made.at(-1) }))
  assert.equal((await apply(GUARDED, '--yes')).code, 0)
  await old.kill('SIGTERM')
  install('old', release)
  await assert.rejects(old.start(), /a newer version of rollcall wrote the store/)
})

test(`P10, V6: a node of ${RELEASE.version} that returns with its old store, or joins, gets none of them and passes nothing on`, async () => {
  rmSync(join(old.dataDir, 'store'), { recursive: true })
  renameSync(join(old.dataDir, 'store.format-6'), join(old.dataDir, 'store'))
  // The release could read this decision, unlike the others, so it shows whether any has arrived.
  const later = await done('team token payments --note made-later -q')
  await old.start()
  const joining = await start('joining', release, [current.mesh])
  for (const node of [old, joining]) {
    const statuses = []
    await eventually(`the refusal of ${node.name}`, async () => {
      statuses.push(...(await statusesAt(node)))
      return /features that this version lacks/.test(await (await fetch(`${node.url}/ready`)).text())
    })
    for (const bearer of [token, later, ...made]) statuses.push(...(await statusesAt(node, bearer)))
    assert.ok(Math.min(...statuses) >= 400, `${node.name} has answered ${statuses}`)
    await node.kill('SIGTERM')
    const rows = await rowsOf(join(node.dataDir, 'store'))
    assert.deepEqual(
      rows.filter((row) => /made-later|limited:|mint|guard|child/.test(row)),
      [],
    )
  }
})
