/**
 * Follows the guides for a team and a developer, that for an HTTP API and the recipe, on one node. Only addresses and paths differ. Each test builds on
 * the earlier ones. company.slow.test.ts follows the guide for an operator.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse } from 'smol-toml'
import { startEntry } from '../../packages/calls/calls/test/nodes/support/bridged.ts'
import { startLedger } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { editor } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { freePort } from './support/free-port.ts'
import { Machine } from './support/guide.ts'
import { stretched, until } from './support/wait.ts'

const WAIT_MS = 90_000
const pageOf = (name) => readFileSync(join(repoRoot, `docs/${name}.md`), 'utf8')
const eventually = async (what, check) => (await until(WAIT_MS, what, async () => check())).value

const answerWith = (body) => (request, response) =>
  response
    .writeHead(request.headers.authorization === 'Bearer made-up' ? 200 : 401, { 'content-type': 'application/json' })
    .end(JSON.stringify(body))
const operation = (operationId) => ({
  operationId,
  parameters: [{ name: 'id', in: 'path', required: true, schema: { type: 'integer' } }],
  responses: { 200: { description: 'Done.' } },
})
const api = await serve({
  '/orders/7': answerWith({ item: 'kettle' }),
  '/openapi.json': answerWith({
    openapi: '3.1.0',
    info: { title: 'Orders', version: '1' },
    paths: { '/orders/{id}': { get: operation('get_order'), delete: operation('delete_order') } },
  }),
})
const ledger = await startLedger()
ledger.tools.push({ name: 'list_invoices', description: 'Lists the invoices.', inputSchema: { type: 'object' } })

const [httpPort, meshPort, collectorPort] = [await freePort(), await freePort(), await freePort()]
const url = `http://127.0.0.1:${httpPort}`
const [operator, team, developer] = [new Machine({ ROLLCALL_REGISTRY_URL: url }), new Machine({}), new Machine({})]
after(async () => {
  for (const machine of [developer, team, operator]) await machine.clear()
  for (const server of [api, ledger]) server.close()
})

const OURS = {
  'http://127.0.0.1:8081': url,
  'https://rollcall.example.com': url,
  'http://127.0.0.1:8000/mcp': ledger.url,
  'http://127.0.0.1:9000': api.url,
  '"logs.example.org" port="5170"': `"127.0.0.1" port="${collectorPort}"`,
  '/var/log/rollcall': operator.folder,
  '--data DIR': '--data ./data',
  'rollcall node start': `exec rollcall node start --http 127.0.0.1:${httpPort} --mesh /ip4/127.0.0.1/tcp/${meshPort}/ws`,
  'rollcall run': 'exec rollcall run',
  'npx ': '',
  // git-install.install.test.ts runs this.
  'npm install --allow-git=root git+URL': '',
}

/** Returns the blocks of code between the heading that starts so and the next heading. */
const blocksOf = (page, heading) => {
  const sections = pageOf(page).split(/^#+ /m)
  const section = sections.find((text) => text.startsWith(heading)) ?? assert.fail(`no heading ${heading}`)
  return [...section.matchAll(/^```\w+\n(.*?)^```$/gms)].map(([, written]) => {
    const code = Object.entries(OURS).reduce((text, [theirs, ours]) => text.replaceAll(theirs, ours), written)
    assert.doesNotMatch(code, /example\.(?:org|com)|:\d{4}\b/, 'OURS lacks an address of the page')
    return code
  })
}
const follow = (machine, code) => machine.shell(`set -e\n${code}`)
const save = (machine, name, text) => writeFileSync(join(machine.folder, name), text)
const isReady = () => eventually('the node', async () => (await fetch(`${url}/ready`)).ok)
const stop = (running) => {
  running.kill('SIGTERM')
  return running.ended
}

const node = operator.startShell(blocksOf('company', 'Run it')[0])
await isReady()

test('a team offers a server', async () => {
  const [mint, exports] = blocksOf('offer', '1. Get a token')
  save(team, 'payments.token', /rcc_\S+/.exec(await follow(operator, mint))[0])
  for (const line of (await follow(team, `${exports}env | grep ^ROLLCALL_`)).split('\n')) team.set(...line.split('='))
  save(team, 'ledger.yaml', blocksOf('offer', '2. Describe')[0])
  team.startShell(blocksOf('offer', '3. Start')[0])
  await eventually('the service', async () => /^calls +callable/m.test(await team.shell('rollcall info ledger')))
  assert.match(await follow(team, blocksOf('offer', '4. Check')[0]), /healthy.*list_invoices.*done/s)
  await operator.shell('rollcall team create support --data ./data')
  await follow(team, blocksOf('offer', '5. Let others')[0])
  assert.match(await follow(operator, blocksOf('credentials', 'Which')[0]), /payments\/ledger +healthy/)
})

test('a developer connects an editor, and can call only what the team has allowed', async (t) => {
  await follow(developer, blocksOf('mcp', '1. Install')[0])
  const token = await operator.shell('rollcall team token support --scope search,call --data ./data --note desk-2 -q')
  developer.set('ROLLCALL_TOKEN', token)
  const [command, ...shown] = blocksOf('mcp', 'Without the command')[0].trim().split('\n')
  const entry = await developer.shell(`${command.slice('$ '.length)} 2>&1`)
  assert.ok(entry.startsWith(shown.join('\n').replace(/…$/, '')), entry)
  assert.ok((await developer.shell('rollcall whoami')).includes(url))
  assert.match(await developer.shell(`rollcall connect codex --registry ${url}/tools 2>&1`), /leave out a path/)
  assert.match(
    await follow(developer, blocksOf('mcp', '4. Make')[0]),
    /payments\/ledger:list_invoices.*callable.*done/s,
  )
  assert.match(await developer.shell('rollcall audit log --calls'), /desk-2 .* called payments\/ledger:list_invoices/)

  for (const heading of ['3. Add', 'Connect to one']) await follow(developer, blocksOf('mcp', heading)[0])
  const { mcp_servers: entries } = parse(readFileSync(join(developer.folder, '.codex/config.toml'), 'utf8'))
  const start = (name) => startEntry(t, { ...entries[name], env: { HOME: developer.folder } })
  const [all, own] = await Promise.all(['rollcall', 'ledger'].map(start))
  assert.equal((await all.client.listTools()).tools.length, 6)
  assert.equal(await all.call('payments/ledger:list_invoices'), 'done')
  assert.match(await all.call('payments/ledger:delete_account'), /^forbidden/)
  assert.deepEqual(
    (await own.client.listTools()).tools.map(({ name }) => name),
    ['list_invoices'],
  )
  assert.match(await follow(team, blocksOf('audit', 'Who called what\n')[0]), /desk-2/)
})

test('a team offers the chosen operations of an HTTP API', async (t) => {
  const [file, run, call] = blocksOf('openapi', 'Name the operations')
  save(team, 'orders.yaml', file)
  const watcher = team.startShell(`export ORDERS_TOKEN=made-up\n${run}`)
  t.after(() => stop(watcher))
  await watcher.printed(/registered.*orders|orders.*registered/, Math.ceil(stretched(WAIT_MS)))
  assert.match(await eventually('the call', () => follow(team, call)), /kettle/)
  await assert.rejects(follow(team, call.replace('get_order', 'delete_order')), /delete_order/)
})

const skip = spawnSync('rsyslogd', ['-v']).status !== 0 && 'rsyslog is not installed'

test('rsyslog sends the calls to a collector, also those from while it was down', { skip }, async (t) => {
  const [settings, start, rules] = blocksOf('audit', 'Send the call log')
  await stop(node)
  save(operator, 'node.toml', settings)
  operator.startShell(start)
  await isReady()
  save(operator, 'rsyslog.conf', `global(workDirectory="${operator.folder}")\n${rules}`)
  const rsyslog = operator.startShell('exec rsyslogd -n -f "$PWD/rsyslog.conf" -i NONE')
  await eventually('a call', () => developer.shell(`rollcall call payments/ledger:list_invoices -d '{"q":"private"}'`))
  await rsyslog.printed(/cannot connect/, Math.ceil(stretched(WAIT_MS)))

  let received = ''
  const collector = createServer((socket) => socket.on('data', (data) => (received += data)))
  await once(collector.listen(collectorPort, '127.0.0.1'), 'listening')
  t.after(() => stop(rsyslog).then(() => collector.close()))
  const { client, call } = await editor(`${url}/mcp`, await developer.shell('echo $ROLLCALL_TOKEN'))
  await call('payments/ledger:delete_account').finally(() => client.close())
  const calls = () =>
    received.match(/.+\n/g).map((line) => {
      const { actor, service, tool, outcome } = JSON.parse(line)
      return `${actor.note} ${service}:${tool} ${outcome}`
    })
  for (const end of ['list_invoices ok', 'delete_account forbidden'])
    await eventually(end, () => calls().includes(`desk-2 payments/ledger:${end}`))
  assert.doesNotMatch(received, /private/)
})
