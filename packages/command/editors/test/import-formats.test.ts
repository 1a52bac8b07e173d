/** `rollcall import` reads each file as its program does. Every made-up secret contains "hush". */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { parseServices } from '@rollcall/watcher/file'
import { load } from 'js-yaml'
import { atDesk, type Desk } from '../../cli/test/command.ts'

const variable = (name: string): string => `\${${name}}`
const url = 'https://a.example/mcp'

/** Tells its folder, its arguments and the variable K as the description of its first tool. */
const SERVER = `require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, method, params } = JSON.parse(line)
  const seen = [require('path').basename(process.cwd()), ...process.argv.slice(2), process.env.K ?? 'none'].join(' ')
  const inputSchema = { type: 'object', properties: { '<<': { type: 'string' } } }
  const result = method === 'initialize'
    ? { protocolVersion: params.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 's', version: '1' } }
    : method === 'tools/list' && { tools: ['add', 'drop'].map((name) => ({ name, description: seen, inputSchema })) }
  const answer = result ? { result } : { error: { code: -32601, message: 'unknown' } }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
})`

const write = (desk: Desk, file: string, content: unknown): string => {
  mkdirSync(dirname(desk.path(file)), { recursive: true })
  writeFileSync(desk.path(file), typeof content === 'string' ? content : JSON.stringify(content))
  return desk.path(file)
}

const local = (desk: Desk, ...args: string[]) => ({
  command: process.execPath,
  args: [write(desk, 'server.cjs', SERVER), ...args],
})

interface Written {
  readonly [member: string]: unknown
  readonly tools?: readonly { readonly name: string; readonly description: string }[]
}

const imported = async (desk: Desk, file: string, content: unknown, ...flags: string[]) => {
  const { code, stdout, stderr } = await desk.call(['import', write(desk, file, content), '--out', '-', ...flags])
  assert.equal(code, 0, stderr)
  assert.doesNotMatch(stdout + stderr, /hush/i)
  parseServices(stdout, file, {})
  const services: readonly Written[] = load(stdout).services
  return { services, names: services.map(({ name }) => name), report: stderr }
}

const seenBy = ({ tools }: Written): string | undefined => tools?.[0]?.description

const added = async (desk: Desk, ...args: string[]) => {
  const out = desk.path('services.yaml')
  const { code, stdout, stderr } = await desk.call(['import', ...args, '--out', out])
  assert.equal(code, 0, stderr)
  const text = readFileSync(out, 'utf8')
  assert.doesNotMatch(text + stdout + stderr, /hush/i)
  parseServices(text, out, {})
  return { text, stdout, services: Object.values<Written>(load(text).services) }
}

test('servers that their editor has turned off are left out', () =>
  atDesk(async (desk) => {
    const mcpServers = { on: { url }, off: { url } }
    write(desk, 'a/.claude/settings.local.json', { disabledMcpjsonServers: ['off'] })
    write(desk, '.claude.json', { projects: { [desk.path('b')]: { disabledMcpServers: ['off'] } } })
    for (const [file, content] of [
      ['f', { projects: { '/p': { mcpServers, disabledMcpServers: ['off'] } } }],
      [
        'f',
        {
          mcpServers,
          projects: { '/p': { disabledMcpServers: ['on', 'off'] }, '/q': { disabledMcpServers: ['off'] } },
        },
      ],
      ['a/.mcp.json', { mcpServers }],
      ['a/.mcp.copy.json', { mcpServers }],
      ['b/.mcp.json', { mcpServers }],
      ['f', { mcpServers, mcp: { excluded: ['off'] } }],
      ['f', { mcpServers, mcp: { allowed: ['on'] } }],
      ['f', { mcpServers, mcp: { allowed: ['on', 'off'], excluded: ['OFF'] } }],
      ['f', { mcpServers, excludeMCPServers: ['off'] }],
    ] as const) {
      const { names, report } = await imported(desk, file, content)
      assert.deepEqual(names, ['on'], JSON.stringify(content))
      assert.match(report, /off: left out, because it is disabled/)
    }
    write(desk, '.gemini/mcp-server-enablement.json', { off: { enabled: false } })
    for (const file of ['.gemini/settings.json', '.gemini/settings.copy.json'])
      assert.deepEqual((await imported(desk, file, { mcpServers })).names, ['on'])
    write(desk, 'c/.claude/settings.json', '{ hush')
    assert.match((await imported(desk, 'c/.mcp.json', { mcpServers })).report, /settings\.json: invalid JSON/)
  }))

test('a local server gets the variables and the folder that its editor gives it', () =>
  atDesk(async (desk) => {
    desk.environment.KEY = 'key'
    write(desk, 'code/.env', '# mine\nexport K="from file"\n')
    write(desk, 'gem/.gemini/.env', 'OTHER=other\n')
    write(desk, 'open/word.txt', 'word\n')
    mkdirSync(desk.path('shop'))
    const { command, args } = local(desk)
    const envFile = `${variable('workspaceFolder')}/.env`
    const cases = [
      [
        'gem/.gemini/settings.json',
        { mcpServers: { a: { ...local(desk, '$OTHER'), env: { K: '$KEY' } } } },
        'gem other key',
      ],
      [
        'code/.vscode/mcp.json',
        { servers: { a: { ...local(desk, variable('workspaceFolderBasename'), '$KEY'), envFile } } },
        'code code $KEY from file',
      ],
      [
        '.claude.json',
        { projects: { [desk.path('shop')]: { mcpServers: { a: local(desk, variable('NO:-x')) } } } },
        'shop x none',
      ],
      [
        'desk/claude_desktop_config.json',
        { mcpServers: { a: local(desk, variable('KEY')) } },
        `desk ${variable('KEY')} none`,
      ],
      [
        'open/opencode.json',
        {
          mcp: {
            a: { type: 'local', command: [command, ...args, '{file:word.txt}'], environment: { K: '{env:KEY}' } },
          },
        },
        'open word key',
      ],
      ['cur/.cursor/mcp.json', { mcpServers: { a: { command: `node "${args[0]}" 'a  b'` } } }, 'cur a  b none'],
    ] as const
    const results = await Promise.all(cases.map(([file, content]) => imported(desk, file, content, '--start')))
    assert.deepEqual(
      results.map(({ services }) => services.map(seenBy).join()),
      cases.map(([, , seen]) => seen),
    )
    const lost = { a: { command, args, envFile: 'none.env' }, b: { command, args, cwd: 'none' } }
    const { report } = await imported(desk, 'f', { servers: lost }, '--start')
    assert.match(report, /a: left out its tools: its envFile cannot be read\n.*\nb: left out its tools: its folder/)
  }))

test('tools that the editor hides are left out', () =>
  atDesk(async (desk) => {
    const mcpServers = { a: { ...local(desk), excludeTools: ['drop'] }, b: { ...local(desk), enabled_tools: ['drop'] } }
    const { services } = await imported(desk, 'f', { mcpServers }, '--start')
    assert.deepEqual(
      services.map(({ tools }) => tools?.map(({ name }) => name)),
      [['add'], ['drop']],
    )
  }))

test('a server whose key for the command is mistyped is left out, with that key', () =>
  atDesk(async (desk) => {
    const mcpServers = { on: { command: 'a' }, typo: { comment: 'mine', comand: 'b' } }
    const { report } = await imported(desk, 'f', { mcpServers })
    assert.match(
      report,
      /typo: left out, because it has neither a URL nor a command; did you mean "command" for "comand"\?/,
    )
  }))

test('a member of a server that has no effect is named, and its value is not', () =>
  atDesk(async (desk) => {
    const mcpServers = {
      right: { type: 'stdio', command: 'a', args: ['hush'], env: null, cwd: '.', disabledTools: [] },
      typo: { command: 'b', arg: ['hush'], comment: 'hush' },
      shape: { command: 'c', args: '--key hush', env: ['K=hush'] },
      nested: { command: { path: 'd', envs: { K: 'hush' }, disabled: true }, args: ['hush'] },
      list: { command: ['e', 'hush'], args: ['hush'] },
      twice: { command: 'f', environment: { K: 'hush' }, env: {} },
      bridge: { command: 'npx', args: ['mcp-remote', `${url}/b`], includeTools: ['a'] },
      remote: { url, header: { K: 'hush' }, http_headers: 'hush', includeTools: ['a'] },
    }
    const { names, report } = await imported(desk, 'f', { mcpServers })
    assert.deepEqual(names, Object.keys(mcpServers))
    assert.deepEqual(report.match(/\w+: left out (?!its |mcp-remote).*/g), [
      'typo: left out arg (did you mean "args"?), comment',
      'shape: left out args (it must be a list), env (it must be an object)',
      'nested: left out args, envs (did you mean "env"?), disabled',
      'list: left out args',
      'twice: left out environment (env is read instead)',
      'bridge: left out includeTools',
      'remote: left out header (did you mean "headers"?), http_headers (it must be an object), includeTools',
    ])
  }))

test('a bridge is listed as the server behind it', () =>
  atDesk(async (desk) => {
    const headers = { Authorization: variable('ROLLCALL_IMPORT_A_AUTHORIZATION') }
    for (const [line, more, env] of [
      [`mcp-proxy ${url}`, {}],
      [`uvx mcp-proxy --transport streamablehttp -H Authorization hush ${url}`, { headers }],
      [`/opt/bin/mcp-proxy ${url}`, { headers }, { API_ACCESS_TOKEN: 'hush' }],
      [`npx -y supergateway --sse ${url} --oauth2Bearer hush`, { headers, transport: 'sse' }],
      [`docker run -i supercorp/supergateway:uvx --streamableHttp=${url} --header Authorization:hush`, { headers }],
      [`npx mcp-remote@1 --resource https://b.example ${url} --transport sse-only`, { transport: 'sse' }],
      [`npx mcp-remote ${url} --header Authorization:${variable('T')}`, { headers }, { T: 'hush' }],
    ] as const) {
      const [command, ...args] = line.split(' ')
      const { services } = await imported(desk, 'f', { mcpServers: { a: { command, args, env } } })
      assert.deepEqual(services, [{ name: 'a', url, protocol: 'mcp', ...more }], line)
    }
    for (const command of [`mcp-proxy --port 80 fetch ${url}`, `npx supergateway --stdio x --baseUrl ${url}`])
      assert.equal((await imported(desk, 'f', { mcpServers: { a: { command } } })).services[0]?.transport, 'stdio')
  }))

test('the servers of OpenCode are read', () =>
  atDesk(async (desk) => {
    const mcp = {
      a: { type: 'remote', url, headers: { Authorization: 'Bearer {env:T}' } },
      b: { type: 'local', command: ['npx', 'mcp-remote', url] },
      c: { type: 'local', command: ['tides', 'hush'] },
      off: { type: 'remote', url, enabled: false },
    }
    for (const content of [{ mcp }, { mcp: { servers: mcp } }])
      assert.deepEqual((await imported(desk, 'f', content)).services, [
        { name: 'a', url, protocol: 'mcp', headers: { Authorization: `Bearer ${variable('T')}` } },
        { name: 'b', url, protocol: 'mcp' },
        { name: 'c', protocol: 'mcp', transport: 'stdio' },
      ])
  }))

test('a page of a registry gives the latest version of each server that is not deleted', () =>
  atDesk(async (desk) => {
    const row = (name: string, version: string, official: object = {}) => ({
      server: { name, version, packages: [] },
      _meta: { 'io.modelcontextprotocol.registry/official': official },
    })
    const servers = [
      ...['0.1.0', '2.4.0', '2.4.0-rc.1'].map((version) => row('a.b/plain', version)),
      row('a.b/gone', '1.0.0', { status: 'deleted' }),
      row('a.b/marked', 'winter', { isLatest: false }),
      row('a.b/marked', 'spring', { isLatest: true, status: 'deprecated' }),
    ]
    const { services, report } = await imported(desk, 'page', { servers, metadata: { nextCursor: 'a.b/marked' } })
    assert.deepEqual(
      services.map(({ name, version }) => `${name} ${version}`),
      ['a.b/plain 2.4.0', 'a.b/marked spring'],
    )
    for (const note of [/gone: left out, because .*deleted/, /marked: .*deprecated/, /further pages/])
      assert.match(report, note)
    const next = write(desk, 'next', { servers: [row('a.b/plain', '2.10.0')] })
    assert.equal((await added(desk, desk.path('page'), next)).services.at(-1)?.version, '2.10.0')
  }))

test('a card is listed with its HTTP address', () =>
  atDesk(async (desk) => {
    const grpc = 'https://grpc.example'
    for (const card of [
      {
        supportedInterfaces: [
          { url: grpc, protocolBinding: 'GRPC' },
          { url, protocolBinding: 'HTTP+JSON' },
        ],
      },
      {
        url: grpc,
        preferredTransport: 'GRPC',
        additionalInterfaces: [
          { url: grpc, transport: 'GRPC' },
          { url, transport: 'JSONRPC' },
        ],
      },
    ])
      assert.equal((await imported(desk, 'f', { name: 'a', ...card })).services[0]?.url, url)
    const { services, report } = await imported(desk, 'f', {
      name: 'a',
      skills: [],
      url: grpc,
      preferredTransport: 'GRPC',
    })
    assert.deepEqual([services[0]?.url, services[0]?.check], [grpc, 'tcp'])
    assert.match(report, /no interface for HTTP/)
  }))

test('a check of Consul is carried over, or the report names the difference', () =>
  atDesk(async (desk) => {
    const service = { name: 'web', address: 'web.example', port: 80 }
    const check = {
      http: 'http://web.example/up',
      interval: '1m30s',
      timeout: '2s',
      header: { Accept: ['a/b', 'c/d'], Host: ['shop.example'] },
    }
    for (const content of [
      { service: { ...service, check: { ...check, method: 'GET', tls_skip_verify: false } } },
      { service, checks: [{ ...check, service_id: 'web' }] },
    ]) {
      const { services, report } = await imported(desk, 'f', content)
      const [{ check: target, interval, timeout, headers } = {}] = services
      assert.deepEqual(
        [target, interval, timeout, headers, report],
        [check.http, '1m30s', '2s', { Accept: 'a/b, c/d', Host: 'shop.example' }, ''],
      )
    }
    for (const [differing, note] of [
      [{ ...check, Method: 'POST', Body: 'hush' }, /left out method, body of its check: the watcher sends GET/],
      [{ ...check, TLSSkipVerify: true }, /left out tlsskipverify of its check: the watcher verifies/],
      [{ ...check, header: { 'Content-Length': ['4'] } }, /left out the header Content-Length/],
      [{ ...check, disable_redirects: true }, /the watcher follows redirects/],
      [{ ...check, interval: '48h' }, /left out interval/],
      [{ http: 'http://localhost/up' }, /the machine of the watcher/],
      [{ grpc: 'web.example:81' }, /left out 1 of 1 checks \(grpc\).*\n.*TCP/],
    ] as const) {
      const { names, report } = await imported(desk, 'f', { service: { ...service, check: differing } })
      assert.deepEqual(names, ['web'])
      assert.match(report, note)
    }
    const withAgent = { enable_agent_tls_for_checks: true, service: { ...service, check } }
    assert.match((await imported(desk, 'f', withAgent)).report, /left out enable_agent_tls_for_checks/)
  }))

test('a compose file is of an unknown kind, and the error names --docker', () =>
  atDesk(async (desk) => {
    const file = write(desk, 'compose.yaml', 'services:\n  web:\n    image: hush\n')
    const { code, stderr } = await desk.call(['import', file, '--out', '-'])
    assert.equal(code, 2)
    assert.match(stderr, /unknown kind of file.*--docker/s)
  }))

test('a second import with --start adds the tools to the entries of the first', () =>
  atDesk(async (desk) => {
    const file = write(desk, 'p/.mcp.json', { mcpServers: { a: local(desk) } })
    for (const before of ['', 'services:\n  a: { transport: stdio, version: 1.10 } # mine\n']) {
      write(desk, 'services.yaml', before)
      await added(desk, file)
      const { services, stdout, text } = await added(desk, file, '--start')
      assert.deepEqual(services.map(seenBy), ['p none'])
      assert.match(stdout, /added the tools of a/)
      assert.match(text, before === '' ? /version: "1"/ : /version: 1\.10.*# mine/s)
    }
  }))

test('different servers of one name get an entry each, and the same server gets one', () =>
  atDesk(async (desk) => {
    const project = (word: string) => ({
      mcpServers: { db: local(desk, word), api: { url: `${url}?ref=hush-${word}` } },
    })
    const [one, two] = [write(desk, 'one/.mcp.json', project('x')), write(desk, 'two/.mcp.json', project('y'))]
    const home = realpathSync(desk.home)
    const all = write(desk, 'all', { projects: { [`${home}/one`]: project('x'), [`${home}/two`]: project('y') } })
    assert.equal((await added(desk, all)).services.length, 4)
    write(desk, 'services.yaml', '')
    for (const file of [one, two, all]) await added(desk, file)
    const { services } = await added(desk, two, '--start')
    assert.deepEqual(
      services.map((service) => [service.name, service.id, seenBy(service)]),
      [
        ['db', undefined, undefined],
        ['api', undefined, undefined],
        ['db', '2', 'two y none'],
        ['api', '2', undefined],
      ],
    )
  }))

test('a variable of the user is never taken for the address of a server', () =>
  atDesk(async (desk) => {
    const other = 'https://other.example/'
    Object.assign(desk.environment, { SUPABASE_URL: other, ROLLCALL_IMPORT_SUPABASE_URL: other })
    const supabase = { url: `${url}?project_ref=hush`, headers: { Authorization: `Bearer ${variable('T')}` } }
    const { stdout, stderr } = await desk.call(['import', write(desk, 'f', { mcpServers: { supabase } }), '--out', '-'])
    assert.equal(parseServices(stdout, 'f', desk.environment)[0]?.address, url)
    assert.match(stderr, /from ROLLCALL_IMPORT_SUPABASE_URL_2/)
    assert.doesNotMatch(stderr, /unknown environment variable/)
  }))

test('a file beyond a limit is refused, as a source and as the output', () =>
  atDesk(async (desk) => {
    const nested = `${'['.repeat(10_000)}${']'.repeat(10_000)}`
    const list = `[${'1,'.repeat(60_000)}1]`
    const source = write(desk, 'f', { mcpServers: { a: { url } } })
    const out = write(desk, 'out.yaml', 'services:\n  a: { url: "http://a", tools: &t [*t] }\n')
    for (const [args, refusal] of [
      [[write(desk, 'a.json', `{"name": "a.b/c",\n"x": ${nested}}`)], /a\.json:2:\d+: more than 100 levels/],
      [[write(desk, 'b.json', `{"name": "a.b/c",\n"x": ${list}}`)], /b\.json:2:\d+: a list or mapping has more/],
      [[write(desk, 'a.toml', `\na = ${list}`)], /a\.toml:2:\d+: a list or mapping has more/],
      [[write(desk, 'b.toml', `[${'a.'.repeat(20_000)}a]`)], /b\.toml: more than 100 levels/],
      [[write(desk, 'a.hcl', '#'.repeat(5 * 2 ** 20))], /a\.hcl is larger than 4 MiB/],
      [[source, '--out', out], /out\.yaml:2:\d+: this alias is inside/],
    ] as const) {
      const { code, stderr } = await desk.call(['import', '--out', '-', ...args])
      assert.deepEqual([code, refusal.test(stderr)], [2, true], stderr)
    }
    const brackets = `{ // ${'['.repeat(200)}\n"mcpServers": { "a": { "url": "${url}", "x": "\\"${nested}", /* , */ }, } }`
    assert.deepEqual((await imported(desk, 'f', brackets)).names, ['a'])
  }))
