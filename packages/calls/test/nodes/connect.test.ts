/** `rollcall connect`. The benchmark `editors` shows that four real editors take what it prints. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { EDITOR_NAMES } from '../../../utils/src/editors.ts'
import { company } from './support/company.ts'

const { cluster, a, mint, support, listed, byHand, watch } = await company()
const { url } = await byHand()
await watch([
  { name: 'notes', url, callable: true },
  { name: 'db', url, callable: true },
  { name: 'closed', url },
])
await watch([{ name: 'notes', url, callable: true }], { token: support })
await Promise.all(['payments/notes', 'support/notes', 'payments-db', 'closed'].map((name) => listed(name)))
const token = await mint.support('--scope search,call')
const connect = (words, given = token) => cluster.command(`connect ${words}`, { ROLLCALL_TOKEN: given })
const mcp = `${a.url}/mcp`
const bearer = (text) => ({ headers: { Authorization: `Bearer ${text}` } })

test('each editor gets its own form, with a variable for the token where it can read one', async () => {
  const [braces, env] = [bearer(`\${ROLLCALL_TOKEN}`), bearer(`\${env:ROLLCALL_TOKEN}`)]
  const expected = {
    'claude-code': { mcpServers: { rollcall: { type: 'http', url: mcp, ...braces } } },
    gemini: { mcpServers: { rollcall: { httpUrl: mcp, ...braces } } },
    opencode: { mcp: { rollcall: { type: 'remote', url: mcp, ...bearer('{env:ROLLCALL_TOKEN}'), oauth: false } } },
    vscode: { servers: { rollcall: { type: 'http', url: mcp, ...env } } },
    zed: { context_servers: { rollcall: { url: mcp, ...bearer(token) } } },
  }
  for (const [editor, file] of Object.entries(expected))
    assert.deepEqual(JSON.parse((await connect(editor)).stdout), file)
  const codex = await connect('codex')
  assert.equal(codex.stdout, `[mcp_servers.rollcall]\nurl = "${mcp}"\nbearer_token_env_var = "ROLLCALL_TOKEN"`)
  assert.match(codex.stderr, /~\/\.codex\/config\.toml.*\n.*variable ROLLCALL_TOKEN/)
  const { command, url: none } = JSON.parse((await connect('claude-desktop')).stdout).mcpServers.rollcall
  assert.deepEqual([command, none], ['npx', undefined])
})

test('import reads the address and the login from every printed file, at the place that the command names', async () => {
  for (const editor of EDITOR_NAMES) {
    const { file, text } = JSON.parse((await connect(`${editor} payments/notes --json`)).stdout)
    const path = join(cluster.folder, editor, file.split(/[ ,]/)[0].replace('~', 'home'))
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    const { stdout } = await cluster.command(`import ${path} --out -`)
    assert.match(stdout, new RegExp(`url: ${mcp}/payments/notes\\n.*Authorization: `, 's'), editor)
  }
})

test('an entry has the name that the owner gave its server, and the team too if two names are equal', async () => {
  const { servers } = JSON.parse((await connect('cursor db payments/notes support/notes payments-db --json')).stdout)
  assert.deepEqual(servers, [
    { name: 'db', url: `${mcp}/payments/payments-db` },
    { name: 'payments-notes', url: `${mcp}/payments/notes` },
    { name: 'support-notes', url: `${mcp}/support/notes` },
  ])
})

test('the key of a team is not printed', async () => {
  const { stdout, stderr } = await connect('zed', support)
  assert.equal(JSON.parse(stdout).context_servers.rollcall.headers.Authorization, `Bearer ${support.split('.')[0]}`)
  assert.match(stderr, /has the key of its team/)
})

test('a mistyped editor, an unknown service and one that is not callable are refused with the reason', async () => {
  const refusals = {
    codx: /Did you mean codex/,
    'zed nothing': /service_not_found/,
    'zed closed': /no team has made it callable/,
  }
  for (const [words, reason] of Object.entries(refusals)) {
    const { code, stdout, stderr } = await connect(words)
    assert.deepEqual([code > 0, stdout], [true, ''])
    assert.match(stderr, reason)
  }
})

test('at a node with an issuer, the editor logs in, unless the command has a token of the cluster', async () => {
  const issuers = JSON.stringify([{ issuer: new URL(url).origin, audiences: ['rollcall'] }])
  const grants = JSON.stringify([{ claims: { sub: '*' }, scopes: ['search', 'call'] }])
  const node = await cluster.start('c', ['access.read=token', `access.issuers=${issuers}`, `access.grants=${grants}`])
  const { stdout, stderr } = await connect(`codex payments/notes --registry ${node.url}`, '')
  assert.equal(stdout, `[mcp_servers.notes]\nurl = "${node.url}/mcp/payments/notes"`)
  assert.match(stderr, /codex mcp login notes/)
  assert.match((await connect(`codex --registry ${node.url}`)).stdout, /bearer_token_env_var/)
})

test('whoami shows that the token of an editor is set, without printing it', async () => {
  const { stdout } = await cluster.command('whoami', { ROLLCALL_TOKEN: token })
  assert.match(stdout, /^token +is set, but not checked/)
  assert.ok(!stdout.includes(token))
})

test('a context with the address for editors is saved with a warning', async () => {
  for (const address of [mcp, `${mcp}/`, `${mcp}/payments/notes`]) {
    const { code, stderr } = await cluster.command(`context add work ${address}`)
    assert.equal(code, 0)
    assert.match(stderr, /warning: .* without \/mcp/)
  }
  assert.doesNotMatch((await cluster.command(`context add work ${a.url}`)).stderr, /warning/)
})

test('a command that fails at the address for editors says which URL it needs', async () => {
  for (const address of [mcp, `${mcp}/payments/notes`])
    for (const variables of [{}, { ROLLCALL_TOKEN: token }])
      for (const line of ['ls', 'connect codex'])
        assert.match((await cluster.command(`${line} --registry ${address}`, variables)).stderr, /without \/mcp/)
  assert.doesNotMatch((await cluster.command('ls')).stderr, /without \/mcp/)
})
