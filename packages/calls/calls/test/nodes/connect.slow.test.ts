/** `rollcall connect`. The benchmark `editors` shows that four real editors take what it prints. */
import assert from 'node:assert/strict'
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { test } from 'node:test'
import { ROLLCALL } from '../../../../../test/e2e/support/node-process.ts'
import { EDITOR_NAMES, EDITORS } from '../../../../clients/known-editors/src/index.ts'
import { parseJson, parseToml } from '../../../../command/editors/src/import/syntax.ts'
import { startEntry } from './support/bridged.ts'
import { company } from './support/company.ts'
import { startLedger, toolOf } from './support/ledger.ts'
import { editor as editorAt } from './support/servers.ts'

const { cluster, a, mint, support, listed, callable, byHand, watch, atEnd } = await company()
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

test('the entry has the client and the port that the operator has published for editors', async () => {
  const node = await cluster.start('d', [
    'access.read=token',
    `access.issuers=${JSON.stringify([{ issuer: new URL(url).origin, audiences: ['rollcall'] }])}`,
    `access.grants=${JSON.stringify([{ claims: { sub: '*' }, scopes: ['call'] }])}`,
    'access.editor_client_id=editors',
    'access.editor_port=8765',
  ])
  const printed = (editor) => connect(`${editor} --registry ${node.url}`, '')
  const { oauth } = JSON.parse((await printed('claude-code')).stdout).mcpServers.rollcall
  assert.deepEqual(oauth, { clientId: 'editors', callbackPort: 8765 })
  assert.match((await printed('codex')).stdout, /^oauth = \{ client_id = "editors", callback_port = 8765 \}$/m)
  for (const editor of EDITOR_NAMES) assert.match(Object.values(await printed(editor)).join(), /editors/, editor)
})

const newHome = () => mkdtempSync(join(cluster.folder, 'home-'))
const write = (words, HOME, more = {}) =>
  cluster.command(`connect ${words} --write --json`, { HOME, ROLLCALL_TOKEN: support, ...more })
/** Returns the outcome for a file of Gemini CLI or Codex with this content. */
const edited = async (name, content, services = '') => {
  const [home, editor] = [newHome(), name.endsWith('.toml') ? 'codex' : 'gemini']
  const path = join(home, `.${editor}`, name)
  mkdirSync(dirname(path))
  writeFileSync(path, content)
  const { code, stderr } = await write(`${editor} ${services}`.trim(), home)
  return { code, stderr, path, bytes: readFileSync(path), text: readFileSync(path, 'utf8') }
}

test('--write gives each editor an entry that starts this program, and keeps the token out of it', async () => {
  const home = newHome()
  const network = { NODE_EXTRA_CA_CERTS: '/etc/ca.pem', HTTPS_PROXY: 'http://ada:secret@127.0.0.1:1' }
  for (const editor of EDITOR_NAMES) {
    const { file, token_file: tokenFile } = JSON.parse((await write(editor, home, network)).stdout)
    const text = readFileSync(file, 'utf8')
    const entry = (editor === 'codex' ? parseToml : parseJson)(text, file)[EDITORS[editor].table].rollcall
    const [node, script, ...words] = [entry.command, entry.args ?? []].flat()
    assert.deepEqual([node, isAbsolute(script), file.startsWith(home)], [process.execPath, true, true], editor)
    assert.deepEqual(words, ['mcp', '--registry', a.url, '--token-file', tokenFile], editor)
    assert.deepEqual(entry.env ?? entry.environment, { NODE_EXTRA_CA_CERTS: '/etc/ca.pem' })
    assert.deepEqual(
      [readFileSync(tokenFile, 'utf8').trim(), statSync(tokenFile).mode & 0o77],
      [support.split('.')[0], 0],
    )
    assert.equal(JSON.parse((await write(editor, home, network)).stdout).entries[0].change, 'unchanged')
  }
})

test('--write only adds lines to a file, whatever its comments, line ends and numbers are', async () => {
  const files = [
    [
      'settings.json',
      '\uFEFF// mine\r\n{\r\n\t"id": 9007199254740993, // big\r\n\t"mcpServers": {\r\n\t\t"fs": { "command": "a//b" }, /* kept */\r\n\t},\r\n}\r\n',
    ],
    ['settings.json', '{\n    // nothing else\n    "theme": "Größe" // last\n}\n'],
    ['settings.json', '// Only comments,\n/* so far. */\n'],
    [
      'config.toml',
      '# mine\r\nratio = 1.0 # why\r\nnote = """\r\n[mcp_servers.rollcall]\r\nurl = 1\r\n"""\r\n[mcp_servers.fs]\r\ncommand = \'C:\\x\'\r\n# end\r\n',
    ],
  ]
  for (const [name, before] of files) {
    const { code, stderr, text } = await edited(name, before)
    assert.equal(code, 0, stderr)
    const kept = before.split(/(?<=\n)/)
    const added = text.split(/(?<=\n)/).filter((line) => line !== kept[0] || !kept.shift())
    assert.deepEqual(kept, [], text)
    assert.deepEqual([...new Set(added.map((line) => line.endsWith('\r\n')))], [before.includes('\r')])
  }
})

test('--write makes Codex wait for the bridge, unless the person has chosen a time', async () => {
  const wait = 'mcp_optional_startup_grace_ms'
  const { text } = await edited('config.toml', '#:schema codex.json\n[tools]\nweb = true\n')
  assert.ok(text.startsWith(`#:schema codex.json\n${wait} = 5000\n\n[tools]\n`), text)
  assert.equal(parseToml((await edited('config.toml', `${wait} = 0\n`)).text, '')[wait], 0)
  const { stderr } = await cluster.command('connect codex --write', { HOME: newHome(), ROLLCALL_TOKEN: support })
  assert.match(stderr, /Codex waits up to 5 s/)
})

test('--write replaces how an earlier entry reaches the node, and keeps its other settings', async () => {
  const toml = await edited(
    'config.toml',
    `[mcp_servers.rollcall]\nurl = "${mcp}"\nargs = [\n  "a",\n]\ntool_timeout_sec = 90 # slow\n[mcp_servers.rollcall.http_headers]\nAuthorization = "secret"\n# kept\n[mcp_servers.rollcall.tools.call_tool]\napproval_mode = "prompt"`,
  )
  assert.deepEqual(Object.keys(parseToml(toml.text, '').mcp_servers.rollcall), [
    'command',
    'args',
    'tool_timeout_sec',
    'tools',
  ])
  assert.match(toml.text, /# slow\n# kept\n/)
  const json = await edited(
    'settings.json',
    JSON.stringify({ mcpServers: { rollcall: { httpUrl: mcp, ...bearer('secret'), trust: false } } }),
  )
  assert.deepEqual(Object.keys(JSON.parse(json.text).mcpServers.rollcall), ['command', 'args', 'trust'])
  const { text } = await edited(
    'settings.json',
    `{ "mcpServers": { "notes": {\n  "url": "${mcp}/payments/notes", // live\n  // slow\n  "timeout": 5, /* last */\n  "headers": {}\n} } }`,
    'payments/notes',
  )
  assert.match(text, /"mcp",\s+"payments\/notes".*\/\/ live\s+\/\/ slow\s+"timeout": 5 \/\* last \*\/\n *\}/s)
})

test('--write leaves a file untouched that it cannot read, or in which another server has the name', async () => {
  for (const [name, before, reason, services] of [
    ['settings.json', '{ "mcpServers": { "fs": ', /invalid JSON/],
    ['settings.json', '{ "mcpServers": [] }', /expected an object/],
    ['settings.json', Buffer.from('\uFEFF{}', 'utf16le'), /not in UTF-8/],
    ['settings.json', '{ "mcpServers": {}, "mcpServers": {} }', /safely|twice/],
    [
      'settings.json',
      '{ "mcpServers": { "notes": { "command": "docker", "args": ["run", "ghcr.io/payments/notes"] } } }',
      /another server with the name notes/,
      'payments/notes',
    ],
    ['config.toml', 'model = ', /config\.toml:1/],
    ['config.toml', 'mcp_servers = { fs = { command = "x" } }\n', /safely/],
  ]) {
    const { code, stderr, bytes } = await edited(name, before, services)
    assert.match(stderr, reason)
    assert.deepEqual([code, bytes], [1, Buffer.from(before)])
  }
})

test('--write follows a link to the file, keeps its mode, and names a context', async () => {
  const home = newHome()
  writeFileSync(join(home, 'dotfile'), '', { mode: 0o640 })
  symlinkSync('dotfile', join(home, '.claude.json'))
  await cluster.command(`context add work ${a.url}`, { HOME: home })
  await write('claude-code payments/notes --context work', home)
  const { args } = JSON.parse(readFileSync(join(home, 'dotfile'), 'utf8')).mcpServers.notes
  assert.deepEqual(args.slice(1, 5), ['mcp', 'payments/notes', '--context', 'work'])
  assert.deepEqual(
    [lstatSync(join(home, '.claude.json')).isSymbolicLink(), statSync(join(home, 'dotfile')).mode & 0o777],
    [true, 0o640],
  )
})

const odd = await startLedger()
atEnd(odd.close)
odd.tools = ["it's 1+1 & #2 at 100%", ...Array.from({ length: 201 }, (_, at) => `get_${at}`)].map((name) =>
  toolOf(name, 'Odd.'),
)
await watch([{ name: 'odd', url: odd.url, callable: true }])
await callable('payments/odd:get_1')
const ODD = `payments/odd:get_20*,payments/odd:${odd.tools[0].name}`
const withTools = (line, selection, variables = {}) =>
  cluster.command(`connect ${line}`, { ROLLCALL_TOKEN: token, ...variables }, ['--tools', selection])
const entryIn = (editor, text) =>
  (editor === 'codex' ? parseToml : parseJson)(text, 'file')[EDITORS[editor].table].rollcall

test('--tools reaches the node unchanged through the printed and the written entry of every editor', async (t) => {
  const [HOME, urls, programs] = [newHome(), new Set(), new Set()]
  for (const editor of EDITOR_NAMES) {
    const printed = Object.values(entryIn(editor, (await withTools(editor, ODD)).stdout)).flat()
    urls.add(printed.find((word) => String(word).startsWith(mcp)))
    const file = (await withTools(`${editor} --write -q`, ODD, { HOME })).stdout
    const { command, args = [] } = entryIn(editor, readFileSync(file, 'utf8'))
    programs.add(JSON.stringify([command, args].flat().slice(2)))
  }
  assert.deepEqual(
    [...urls],
    [`${mcp}?tools=payments/odd:get_20*,payments/odd:it%27s%201%2B1%20%26%20%232%20at%20100%25`],
  )
  assert.equal(programs.size, 1)
  const direct = await editorAt([...urls][0], token)
  t.after(() => direct.client.close())
  const bridge = await startEntry(t, { command: process.execPath, args: [ROLLCALL, ...JSON.parse([...programs][0])] })
  for (const { client } of [direct, bridge]) assert.equal((await client.listTools()).tools.length, 3)
})

test('a selection with which the editor would get no list is refused before anything is written', async () => {
  const refusals = [
    ['zed', 'odd', 2, /expected TEAM\/NAME/],
    ['zed', '', 2, /the selection is empty/],
    ['zed payments/notes', 'payments/odd:get_1', 2, /not both/],
    ['zed', 'payments/odd:set_*', 3, /payments\/odd:set_\* matches no tool/],
    ['zed', 'payments/odd', 4, /matches 202 tools, and the limit is 200/],
    ['zed', 'payments/odd:get_1', 4, /scope call/, await cluster.mint('--scope search')],
    ['zed', 'payments/odd:get_1', 3, /matches no tool/, await mint.support('--tools payments/odd:get_2')],
  ]
  for (const [line, selection, exit, reason, ROLLCALL_TOKEN = token] of refusals) {
    const HOME = newHome()
    const { code, stderr } = await withTools(`${line} --write`, selection, { HOME, ROLLCALL_TOKEN })
    assert.match(stderr, reason)
    assert.deepEqual([code, readdirSync(HOME)], [exit, []], stderr)
  }
})

test('a warning names the items that match nothing, a selection that is not checked, and one that is dropped', async () => {
  const HOME = newHome()
  const { code, stderr } = await withTools('zed --write', 'payments/odd:get_7,payments/ledgr,payments/odd:set_*', {
    HOME,
  })
  assert.equal(code, 0)
  assert.match(stderr, /warning: .* match no tool .*: payments\/ledgr, payments\/odd:set_\*\n.*: payments_odd_get_7\n/)
  assert.match((await withTools('zed', 'payments/odd', { ROLLCALL_TOKEN: '' })).stderr, /selection is not checked/)
  const again = () => cluster.command('connect zed --write', { HOME, ROLLCALL_TOKEN: token })
  assert.match((await again()).stderr, /warning: the entry rollcall had a selection/)
  assert.doesNotMatch((await again()).stderr, /warning/)
})

test('a limited token gets an entry without a warning, and is not told to have the scope search', async () => {
  const limited = await mint.support('--tools payments/odd:get_2')
  for (const words of ['cursor', 'cursor payments/odd', 'cursor --tools payments/odd']) {
    const { code, stderr } = await connect(words, limited)
    assert.equal(code, 0, stderr)
    assert.doesNotMatch(stderr, /warning|search/)
  }
})

test('whoami shows what the token of an editor may do, without printing it', async () => {
  const { stdout } = await cluster.command('whoami', { ROLLCALL_TOKEN: token })
  assert.match(stdout, /^token +[0-9a-f]{12}, which may .*call/)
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
