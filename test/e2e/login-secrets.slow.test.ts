/** Plants known secrets in logins, keys and errors, and looks for them in all that real nodes and a real watcher keep and say. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { accountAt, startGuarded, WHOAMI } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { outputOf } from './support/login-recipes.ts'
import { Cluster } from './support/node-process.ts'
import { until } from './support/wait.ts'

const SECRET = /planted-|secret-of-the-client/
const SETTINGS = ['log.level=debug', 'log.calls=true', 'limits.reads_per_address_per_minute=0']

const textsIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((file) => join(folder, file))
    .filter((path) => statSync(path).isFile())
    .map((path) => [path, readFileSync(path, 'latin1')])

test('no credential is in the data, output, metrics or answers of a node, or in the output of a watcher', (t) =>
  atBuiltDesk(async (desk) => {
    const [cluster, server] = [await Cluster.start(2, SETTINGS), await startGuarded()]
    t.after(() => cluster.stop().finally(server.close))
    await cluster.connected()
    const [a, b] = cluster.nodes
    const withKey = ['--set', `mesh.cluster_key_file=${cluster.keyFile}`, '-q']
    await until(
      30_000,
      'the team',
      async () =>
        (await desk.call(['team', 'create', 'payments', ...withKey], { ROLLCALL_REGISTRY_URL: a.url })).code === 0,
    )
    const token = await outputOf(desk, a, ['team', 'token', 'payments', ...withKey])
    const admin = await outputOf(desk, a, ['token', 'mint', '--cluster', '--scope', 'admin', ...withKey])
    const secret = `\${caller.secret}`
    const services = [
      { name: 'oauth', url: server.url, login: 'each', client_id: 'known', client_secret: 'secret-of-the-client' },
      { name: 'header', url: server.url, headers: { 'X-Key': secret } },
      { name: 'local', ...WHOAMI, env: { KEY: secret } },
    ]
    writeFileSync(desk.path('services.json'), JSON.stringify({ defaults: { callable: true }, services }))
    const environment = { ROLLCALL_REGISTRY_URL: a.url, ROLLCALL_TOKEN: token }
    const watcher = desk.start(['run', '--file', desk.path('services.json'), '--start'], environment)
    const account = accountAt(b.url, token)
    await until(
      60_000,
      'the services',
      async () => (await account.list())?.filter(({ state }) => state === 'none').length === 3,
    )

    const answers = []
    server.keys.set('planted-key-in-a-header', 'olga')
    const earlier = server.agree((await account.begin('oauth')).authorization_url, 'olga')
    const pasted = Buffer.from(`${b.url}/connections/callback?${new URLSearchParams(earlier)}\n`)
    answers.push(await desk.start(['login', 'oauth'], environment, pasted).ended)
    assert.match(answers.at(-1).stderr, /belongs to another login than this one/)
    const back = server.agree((await account.begin('oauth')).authorization_url, 'olga')
    await fetch(`${b.url}/connections/callback?${new URLSearchParams(back)}`)
    answers.push(await account.finish(back), await account.finish(back))
    answers.push(
      await account.begin('header', { key: 'planted-\n-odd' }),
      await account.begin('header', { key: ['planted-in-a-list'] }),
    )
    answers.push(await account.begin('header', { key: 'planted-key-in-a-header' }))
    answers.push(await desk.start(['login', 'local'], environment, Buffer.from('planted-key-in-a-variable\n')).ended)
    await until(
      60_000,
      'the tools',
      async () => (await account.ask('GET', '/v1/tools?callable=true&limit=50')).tools.length === 7,
    )
    assert.equal(JSON.parse(await account.call('local:whoami')).key, 'plant')
    server.expireTokens()
    for (const name of ['oauth', 'header']) {
      assert.equal(await account.call(`${name}:whoami`), 'olga')
      const editor = plainClient(`${b.url}/mcp/payments/${name}`, token)
      await editor.begin()
      answers.push(await account.call(`${name}:fail`), await editor.call('fail'))
      assert.match(answers.at(-1), /the API has refused/)
    }
    assert.match(textsIn(desk.path('.rollcall')).join(), SECRET, 'the search finds them where they belong')
    server.endGrantsOf('olga')
    answers.push(await account.call('oauth:whoami'))

    const paths = [
      '/metrics',
      '/v1/connections',
      '/v1/services',
      '/v1/entities',
      '/v1/tools?limit=50',
      '/v1/audit/calls',
      '/v1/audit/calls/summary',
      '/v1/tools/definition?id=local:whoami',
    ]
    for (const { url } of cluster.nodes)
      for (const path of [...paths, ...services.map(({ name }) => `/v1/services/payments/${name}`)]) {
        const response = await fetch(url + path, { headers: { authorization: `Bearer ${admin}` } })
        assert.equal(response.status, 200, path)
        answers.push(await response.text())
      }
    answers.push(await outputOf(desk, b, ['audit', 'log', '--json'], admin))
    await watcher.printed(/starting with …/)
    watcher.kill('SIGTERM')
    answers.push(await watcher.ended)
    for (const node of cluster.nodes) await node.kill('SIGTERM')
    for (const answer of answers) assert.doesNotMatch(JSON.stringify(answer), SECRET)
    for (const node of cluster.nodes) {
      assert.doesNotMatch(node.log.join('\n'), SECRET)
      for (const [path, text] of textsIn(node.dataDir)) assert.ok(!SECRET.test(text), path)
    }
    assert.match(b.log.join('\n'), /connections\/callback/, 'the output has the requests')
    assert.match(b.log.join('\n'), /"instance":.*"request_id":"\w+"/, 'the output has the calls')
  }))
