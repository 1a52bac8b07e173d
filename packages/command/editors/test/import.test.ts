/** `rollcall import`. Every made-up secret contains "hush". */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseServices } from '@rollcall/watcher/file'
import { load } from 'js-yaml'
import { atDesk, type Desk } from '../../cli/test/command.ts'

const variable = (name: string): string => `\${${name}}`

const imported = async (desk: Desk, file: string, content: unknown, ...flags: string[]) => {
  writeFileSync(desk.path(file), typeof content === 'string' ? content : JSON.stringify(content))
  const { code, stdout, stderr } = await desk.call(['import', desk.path(file), '--out', '-', ...flags])
  assert.equal(code, 0, stderr)
  assert.doesNotMatch(stdout + stderr, /hush/i)
  parseServices(stdout, file, {})
  return { services: load(stdout).services, report: stderr }
}

test('the files of all editors give the same service', () =>
  atDesk(async (desk) => {
    const url = 'https://a.example/mcp'
    const headers = { Authorization: `Bearer ${variable('env:T')}` }
    const table = { a: { url, headers } }
    const bridge = { command: 'npx', args: ['mcp-remote', url, '--header', `Authorization: Bearer ${variable('T')}`] }
    for (const content of [
      `\uFEFF// mine\r\n{ "servers": { /* "b": {}, */ "a": ${JSON.stringify(table.a)}, }, "inputs": [], }`,
      { mcp: { servers: table } },
      { mcpServers: { a: { serverUrl: url, headers }, off: { url, disabled: true } } },
      { mcpServers: table, projects: { '/work': { mcpServers: table } } },
      { context_servers: table },
      { mcpServers: { a: bridge } },
      `model = "m"\n[mcp_servers.a]\nurl = "${url}"\nbearer_token_env_var = "T"\n`,
    ])
      assert.deepEqual((await imported(desk, 'config', content)).services, [
        { name: 'a', url, protocol: 'mcp', headers: { Authorization: `Bearer ${variable('T')}` } },
      ])
  }))

test('variables stand for the secrets in URLs and headers', () =>
  atDesk(async (desk) => {
    for (const [url, open] of [
      ['https://a.example/mcp?k=hush&transport=sse', 'https://a.example/mcp?transport=sse'],
      ['https://a.example/api/s/hush/mcp', 'https://a.example/api/s/'],
      ['https://a.example/hush4Fq9Zt2LmX7w/sse', 'https://a.example/'],
      [`https://a.example/${variable('K:-hush')}/sse`, 'https://a.example/'],
      [variable('input:url'), undefined],
    ]) {
      const { services, report } = await imported(desk, 'f', { servers: { a: { url, headers: { 'X-Id': 'hush' } } } })
      const [{ url: written, connect, headers }] = services
      assert.deepEqual(
        [written, connect, headers],
        [open, variable('ROLLCALL_IMPORT_A_URL'), { 'X-Id': variable('ROLLCALL_IMPORT_A_X_ID') }],
      )
      assert.match(report, /A_URL\n.*A_X_ID\n/)
    }
    const { services } = await imported(desk, 'f', { servers: { a: { url: 'http://ada:hush@a.example/v1/mcp' } } })
    assert.deepEqual([services[0].url, services[0].connect], ['http://a.example/v1/mcp', undefined])
  }))

test('a local server starts only with --start, and only its tools are written', () =>
  atDesk(async (desk) => {
    const program = `require('fs').writeFileSync('started', '')
      require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
        const { id, method, params } = JSON.parse(line)
        const result = method === 'initialize'
          ? { protocolVersion: params.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 's', version: '1' } }
          : method === 'tools/list' && { tools: [{ name: 'add', description: process.env.K, inputSchema: { type: 'object' } }] }
        const answer = result ? { result } : { error: { code: -32601, message: 'unknown' } }
        if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
      })`
    const local = { command: process.execPath, args: ['-e', program, 'hush'], env: { K: 'hush-0123456789' } }
    const { services, report } = await imported(desk, 'f', { mcpServers: { local } })
    assert.deepEqual(services, [{ name: 'local', protocol: 'mcp', transport: 'stdio' }])
    assert.match(report, /left out its tools; --start/)
    assert.equal(existsSync(desk.path('started')), false)
    const [{ tools }] = (await imported(desk, 'f', { mcpServers: { local } }, '--start')).services
    assert.deepEqual([tools[0].name, tools[0].description, existsSync(desk.path('started'))], ['add', '…', true])
  }))

test('server.json stays as written, without secret values', () =>
  atDesk(async (desk) => {
    const server = (secret: object) => ({
      name: 'com.example/tides',
      version: '1.10',
      packages: [
        {
          identifier: 'tides',
          environmentVariables: [
            { name: 'A', isSecret: true, ...secret },
            { name: 'API_TOKEN', ...secret },
            { name: 'MAX_TOKENS', default: '100' },
            { name: 'AUTH', isSecret: true, value: 'Bearer {token}', variables: { token: { ...secret } } },
          ],
        },
      ],
    })
    const [service] = (await imported(desk, 'server.json', server({ default: 'hush' }))).services
    assert.deepEqual([service.server_json, service.transport, service.url], [server({}), 'stdio', undefined])
    const words = [{ name: '--token hush' }, { name: '-e A_KEY=hush' }, { value: '--api-key' }, { value: 'hush' }]
    await imported(desk, 'f', { name: 'a.b/c', packages: [{ packageArguments: words }] })
    const remotes = [{ type: 'sse', url: 'https://a.example/sse?api_key=hush' }]
    const [remote] = (await imported(desk, 'f', { servers: [{ server: { name: 'a.b/c', remotes } }] })).services
    assert.deepEqual([remote.url, remote.transport], ['https://a.example/sse', 'sse'])
    const inPath = [{ type: 'sse', url: 'https://a.example/api/s/hush4Fq9Zt2LmX7w/sse' }]
    const packages = [{ env: { DATABASE_URL: 'postgres://ada:hush@db.example/main' } }]
    const [cut] = (await imported(desk, 'f', { name: 'a.b/c', remotes: inPath, packages })).services
    assert.equal(cut.url, 'https://a.example/api/s/')
    assert.doesNotMatch(JSON.stringify(cut), /hush/)
  }))

test('cards and the definitions of Consul become services', () =>
  atDesk(async (desk) => {
    const card = { name: 'Tides', supportedInterfaces: [{ url: 'https://a.example/a2a' }], skills: [{ name: 'high' }] }
    assert.deepEqual((await imported(desk, 'card.json', card)).services, [
      { name: 'Tides', url: 'https://a.example/a2a', protocol: 'a2a', tools: [{ name: 'high' }] },
    ])
    const hcl = `service {\nname = "web"\nport = 80\ntoken = "hush"\nmeta {\nenv = "prod"\npassword = "hush"\n}\ncheck {\nhttp = "http://localhost/up"\n}\n}`
    const json = { Name: 'web', Port: 80, Meta: { env: 'prod' }, Token: 'hush', Check: { HTTP: 'http://localhost/up' } }
    for (const content of [hcl, json, { services: [json] }]) {
      const { services, report } = await imported(desk, 'web', content)
      const url = 'http://127.0.0.1:80'
      assert.deepEqual(services, [
        { name: 'web', url, protocol: 'http', check: 'http://localhost/up', labels: { env: 'prod' } },
      ])
      assert.match(report, /left out token/)
    }
  }))

test('an import adds to a file, and an invalid source changes nothing', () =>
  atDesk(async (desk) => {
    const out = desk.path('services.yaml')
    writeFileSync(out, '# mine\nservices:\n  - { name: a, url: "http://a", version: 1.10 }\n')
    const run = (file: string, text: string) => {
      writeFileSync(desk.path(file), text)
      return desk.call(['import', desk.path(file), '--out', out])
    }
    for (const added of [/added 1 service /, /added 0 services/])
      assert.match((await run('f', '{"servers": {"a": {"url": "http://b"}}}')).stdout, added)
    const text = readFileSync(out, 'utf8')
    const read = parseServices(text, out, {}).map(({ id, address, fields }) => [id, address, fields.version])
    assert.deepEqual(read, [
      ['', 'http://a', '1.10'],
      ['2', 'http://b', undefined],
    ])
    assert.match(text, /^# mine/)
    for (const [file, content, expected] of [
      ['a.json', '{\n"servers": hush}', /line 2/],
      ['a.toml', 'a = 1\nb = hush', /a\.toml:2:\d/],
      ['a.hcl', 'service {\nname = "hush\n}', /a\.hcl:2:\d/],
      ['b.json', '{"name": "hush"}', /has no MCP servers/],
    ] as const) {
      const { code, stderr } = await run(file, content)
      assert.deepEqual([code, /hush/.test(stderr), readFileSync(out, 'utf8')], [2, false, text])
      assert.match(stderr, expected)
    }
  }))

test('with --start, a local server gets only the variables that its entry names, and one that fails learns the others', () =>
  atDesk(async (desk) => {
    const tells = `require('fs').writeFileSync(process.argv[1], Object.keys(process.env).sort().join())`
    const entry = { command: process.execPath, args: ['-e', tells, desk.path('names')], env: { OWN: 'hush' } }
    Object.assign(desk.environment, { CLOUD_KEY: 'hush', PASSED: 'hush' })
    const { report } = await imported(
      desk,
      'mcp.json',
      { mcpServers: { a: { ...entry, env_vars: ['PASSED'] } } },
      '--start',
    )
    assert.match(
      readFileSync(desk.path('names'), 'utf8'),
      /^HOME,(?:LOGNAME,)?OWN,PASSED,PATH,ROLLCALL_RUN_ID(?:,SHELL)?(?:,TERM)?(?:,USER)?$/,
    )
    assert.match(report, /^a: if it needs an environment variable, .* it does not inherit CLOUD_KEY$/m)
  }))
