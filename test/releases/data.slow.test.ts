/** Tests that the data directories and backups of all releases open whole, on real processes. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { DeveloperClient, Team } from '@rollcall/client'
import { restoreBackup } from '@rollcall/data'
import type { JsonObject } from '@rollcall/protocol'
import { accountAt, startGuarded } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { assertAnswers, contentOf, get, unpack } from './fixture.ts'
import { TEAM } from './fixture-data.ts'
import { markLoginsAsUsed, SHOWS_KEY, startWatcher } from './fixture-watcher.ts'
import { accepted, Owner } from './owners.ts'

const ROLLCALL =
  process.env.ROLLCALL_TEST_PROGRAM ??
  fileURLToPath(new URL('../../packages/command/cli/bin/rollcall.js', import.meta.url))

const rollcall = (...words: string[]): Promise<{ readonly code: unknown; readonly output: string }> =>
  new Promise((resolve) => {
    execFile(process.execPath, [ROLLCALL, ...words], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    )
  })

const start = async (t: TestContext, dataDir: string, settings: readonly string[]): Promise<NodeProcess> => {
  const node = await new NodeProcess({ name: 'n1', dataDir, settings, join: [] }).start()
  t.after(() => node.kill())
  // A data directory of a fixture is old, and its other nodes do not run. A restored one needs no such step.
  if (!dataDir.endsWith('restored')) {
    await until(60_000, 'the advice', async () =>
      /rollcall node trust-data/.test(JSON.stringify(await get(node.url, '/ready'))),
    )
    await rollcall('node', 'trust-data', '--data', dataDir)
  }
  await node.ready()
  return node
}

for (const release of ['b0feae96', '0.2.0']) {
  test(`a backup of ${release} is restored and answers as before`, async (t) => {
    const { folder, nodeId, answers } = unpack(t, release)
    await restoreBackup(join(folder, 'with-key.backup'), join(folder, 'restored'), { replace: false })
    const node = await start(t, join(folder, 'restored'), [])
    assert.equal(node.nodeId, nodeId)
    await assertAnswers(node.url, answers)
    assert.deepEqual(node.faults, [])
  })
}

test('P6: a backup of 0.3.0 keeps its team protected, its token valid, and its log of changes', async (t) => {
  const { folder, answers, teamToken = '', changes } = unpack(t, '0.3.0')
  await restoreBackup(join(folder, 'with-key.backup'), join(folder, 'restored'), { replace: false })
  const node = await start(t, join(folder, 'restored'), [])
  await assertAnswers(node.url, answers)
  const log = await rollcall('audit', 'log', '--quiet', '--registry', node.url, '--data', join(folder, 'n1'))
  assert.match(log.output, new RegExp(`${TEAM.holder} .* created the service ${TEAM.name}/${TEAM.service}`))
  assert.equal(log.output, changes)
  const { signer } = Team.ofToken(teamToken) ?? assert.fail('the token has no key')
  const release = (options: { readonly token?: string }): Promise<unknown> =>
    new DeveloperClient({ registries: [node.url], signer, ...options }).releaseHandle(TEAM.name)
  await assert.rejects(release({}), { http: 401 })
  await release({ token: teamToken })
  assert.deepEqual(node.faults, [])
})

test('P7: a backup of 0.5.0 keeps its new key, its policy, its records, and the heads of a former peer', async (t) => {
  const { folder, answers, changes } = unpack(t, '0.5.0')
  await restoreBackup(join(folder, 'with-key.backup'), join(folder, 'restored'), { replace: false })
  const node = await start(t, join(folder, 'restored'), [])
  const asOperator = ['--registry', node.url, '--data', join(folder, 'n1')]
  await assertAnswers(node.url, answers)
  assert.ok(Object.values(answers).some(({ body }) => body.heads?.length > 0))
  assert.match((await rollcall('cluster', 'export', ...asOperator)).output, /^policy = "token"$/m)
  assert.ok((await rollcall('audit', 'log', '--quiet', ...asOperator)).output.startsWith(changes))
  const asLeaver = [
    '--registry',
    node.url,
    '--data',
    node.dataDir,
    '--set',
    `mesh.cluster_key_file=${join(folder, 'retired.key')}`,
  ]
  assert.match((await rollcall('cluster', 'invite', ...asLeaver)).output, /was replaced/)
  assert.match((await rollcall('token', 'list', '--cluster', '--json', ...asOperator)).output, /"replaced_by"/)
  assert.deepEqual(node.faults, [])
})

test('a backup of 0.6.0 keeps its guard, and the limits of a child', async (t) => {
  const { folder, answers, changes, childToken } = unpack(t, '0.6.0')
  await restoreBackup(join(folder, 'with-key.backup'), join(folder, 'restored'), { replace: false })
  const node = await start(t, join(folder, 'restored'), [])
  const asOperator = ['--registry', node.url, '--data', join(folder, 'n1')]
  await assertAnswers(node.url, answers)
  assert.ok((await rollcall('audit', 'log', '--quiet', ...asOperator)).output.startsWith(changes))
  assert.match((await rollcall('cluster', 'export', ...asOperator)).output, /^guard = "payments\/guard:check"$/m)
  assert.match((await rollcall('token', 'list', '--cluster', '--json', ...asOperator)).output, /"mint"/)
  const headers = { authorization: `Bearer ${childToken}`, 'content-type': 'application/json' }
  const body = JSON.stringify({ id: 'payments/unreviewed:whoami' })
  const refusal = await fetch(`${node.url}/v1/calls`, { method: 'POST', headers, body })
  assert.match(await refusal.text(), /limited/)
  assert.deepEqual(node.faults, [])
})

test('Q1: a backup of 0.4.0 keeps its rules and approvals, and its watcher keeps its logins', async (t) => {
  const { folder, answers, teamToken } = unpack(t, '0.4.0')
  await restoreBackup(join(folder, 'with-key.backup'), join(folder, 'restored'), { replace: false })
  const node = await start(t, join(folder, 'restored'), [])
  await assertAnswers(node.url, answers)
  const { services, approval_required: isRequired } = (await get(node.url, '/v1/rules')).body
  assert.deepEqual([services[0].rules.map(({ kind }) => kind), isRequired], [['disable', 'allow', 'watcher'], true])

  markLoginsAsUsed(folder)
  const boards = await startGuarded()
  const watcher = startWatcher({ program: ROLLCALL, folder, url: node.url, teamToken }, `${boards.url}/moved`)
  const account = accountAt(node.url, teamToken)
  try {
    await until(60_000, 'the services of the watcher', async () => {
      assert.match(await account.call('keyed:whoami'), SHOWS_KEY)
      assert.match(await account.call('unreviewed:whoami'), /^forbidden: .*approv/)
      // The provider of this login is gone, so it can only be read. The rolling upgrade also renews one.
      assert.equal((await account.show('boards')).state, 'outdated')
      return true
    })
  } finally {
    watcher.kill('SIGTERM')
    await watcher.ended
    boards.close()
  }
  assert.deepEqual(node.faults, [])
})

test('a data directory of 6e4ca93 opens whole', async (t) => {
  const { folder, nodeId, token, answers, links } = unpack(t, '6e4ca93')
  const dataDir = join(folder, 'n1')

  const before = contentOf(dataDir)
  const { output } = await rollcall('node', 'check', '--data', dataDir)
  assert.match(output, /store: format 1, \d+ entries; the next start migrates it to format 8/)
  assert.match(output, new RegExp(`inherited: ${new Owner('purged').id}: purged deregistration`))
  assert.deepEqual(contentOf(dataDir), before)

  const keyFile = `mesh.cluster_key_file=${join(folder, 'cluster.key')}`
  const node = await start(t, dataDir, [
    keyFile,
    `security.admin_token_file=${join(folder, 'admin-tokens')}`,
    'registration.expire_unused_seconds=1',
  ])
  const { url } = node
  assert.equal(node.nodeId, nodeId)
  assert.deepEqual(node.faults, [])
  assert.ok(existsSync(join(dataDir, 'store.format-1')))
  assert.equal((await fetch(`${url}/v1/admin/backup`, { headers: { authorization: `Bearer ${token}` } })).status, 200)

  await t.test('B2: it answers as before, also after a new registration has expired as unused', async () => {
    const fresh = new Owner('fresh')
    await accepted(fresh.native(url, 'register', fresh.profile()))
    await until(30_000, 'expiry', async () => (await get(url, `/v1/entities/${fresh.id}`)).status !== 200)
    await assertAnswers(url, answers)
  })

  await t.test('N1: a stranger cannot claim a handle', async () => {
    const stranger = new Owner('dev-stranger')
    for (const handle of ['ada', 'zed', 'bare', 'mixed', 'contested']) {
      const response = await stranger.native(url, 'register_developer', { public_key: stranger.key, name: 'x', handle })
      assert.equal(response.status, 409, handle)
    }
  })

  await t.test('A1: the audit chain keeps its links and continues', async () => {
    const now = (await get(url, '/v1/audit?limit=1000')).body.links as readonly JsonObject[]
    const oldMembers = now
      .slice(0, links.length)
      .map(({ home_node: attendant, changed_at, ...link }) => ({ ...link, attendant }))
    assert.deepEqual(oldMembers, links)
    assert.match((await rollcall('audit', 'verify', '--registry', url)).output, /all links are valid/)
    assert.ok(now.length > links.length)
    assert.equal((await get(url, '/v1/audit/verify')).body.result, 'tail_unwitnessed')
  })

  await t.test('B2: a node that joins later gets unused entities, and no entry without a signature', async (inner) => {
    const settings = [keyFile, 'registration.expire_unused_seconds=1', 'sync.interval_seconds=2']
    const later = await new NodeProcess({
      name: 'n4',
      dataDir: join(folder, 'n4'),
      settings,
      join: [node.mesh],
    }).start()
    inner.after(() => later.kill())
    const digestOf = async (at: string): Promise<unknown> => {
      const nodes = (await get(at, '/v1/cluster')).body.nodes as readonly JsonObject[]
      return nodes.find(({ self }) => self)?.digest ?? assert.fail('no digest')
    }
    await until(60_000, 'equal digests', async () => (await digestOf(later.url)) === (await digestOf(url)))
    await later.ready()
    const statusOf = async (label: string): Promise<number> =>
      (await get(later.url, `/v1/entities/${new Owner(label).id}`)).status
    assert.equal(await statusOf('unused'), 200)
    assert.notEqual(await statusOf('large'), 200)
    assert.equal((await new Owner('large').zynd(url, 'update', { summary: 'local' })).ok, false)
    assert.deepEqual(
      later.log.filter((line) => /signature/.test(line)),
      [],
    )
  })

  await t.test('an update replaces only the inherited fields that it sets, also after a restart', async () => {
    const agent = new Owner('native-then-zynd')
    await accepted(agent.native(url, 'update', { summary: 'later' }))
    await node.kill('SIGTERM')
    await (await node.start()).ready()
    const { summary, tags } = (await get(url, `/v1/entities/${agent.id}`)).body
    assert.deepEqual({ summary, tags }, { summary: 'later', tags: ['other'] })
  })
})
