/** Settings, flags, variables and files as people write them. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseInvitation } from '@rollcall/node'
import { chooseRegistries } from '../../connection/src/nodes/registry.ts'
import { atDesk, type Desk } from './command.ts'

const ENCODINGS: Readonly<Record<string, (text: string) => Uint8Array | string>> = {
  'BOM and CRLF': (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  CR: (text) => text.replaceAll('\n', '\r'),
  'UTF-16 of PowerShell': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
}

/** Runs `work` in the home directory, where relative paths of a mistake would land. */
const inHome = (work: (desk: Desk) => Promise<void>) => () =>
  atDesk(async (desk) => {
    const before = process.cwd()
    process.chdir(desk.home)
    await work(desk).finally(() => process.chdir(before))
  })

const show = async (desk: Desk, args: readonly string[], environment: Record<string, string> = {}) => {
  const ended = await desk.call(['node', 'config', 'show', '--quiet', ...args], environment)
  const value = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(ended.stdout)?.[1]
  return { ...ended, value }
}

test(
  'values have their usual spellings in flags and in the file',
  inHome(async (desk) => {
    const cases = [
      ['http.trust_proxy', 'True', 'true'],
      ['http.trust_proxy', 'yes', 'true'],
      ['http.trust_proxy', '1', 'true'],
      ['http.trust_proxy', '2', '2'],
      ['http.mcp', 'OFF', 'false'],
      ['log.level', 'WARNING', 'warn'],
      ['registration.policy', ' Token ', 'token'],
      ['sync.interval_seconds', '5m', '300'],
      ['sync.interval_seconds', '"45"', '45'],
      ['search.timeout_ms', '2s', '2000'],
      ['cards.cache_bytes', '64MiB', '67108864'],
      ['limits.entities', '100_000', '100000'],
      ['node.registry_host', 'Agents.Example.org', 'agents.example.org'],
      ['http.listen', 'http://localhost:8080/', 'localhost:8080'],
      ['http.listen', '0:8080', '0.0.0.0:8080'],
      ['http.public_url', 'HTTPS://A.example/registry/', 'https://a.example/registry'],
      ['http.public_url', 'node-a:8080', 'http://node-a:8080'],
      ['security.cors_origins', 'https://A.example/, http://b:80,', '["https://a.example","http://b"]'],
      ['mesh.join', 'b:9001 wss://[::1]/', '["/dns/b/tcp/9001/ws","/ip6/::1/tcp/443/wss"]'],
      ['mesh.join', '["/dns4/b/tcp/1/ws/"]', '["/dns4/b/tcp/1/ws"]'],
      ['node.data_dir', '~/data', desk.path('data')],
    ] as const
    for (const [key, text, expected] of cases) {
      writeFileSync('node.toml', `${key} = ${JSON.stringify(text)}\n`)
      for (const args of [[`--set=${key}=${text}`], ['--config=~/node.toml']]) {
        const { value, stderr } = await show(desk, args)
        assert.equal(value(key), expected, `${key} = ${text}: ${stderr}`)
      }
    }
  }),
)

test(
  'an ambiguous value is refused with its cause',
  inHome(async (desk) => {
    const cases = [
      ['limits.entities = "10,000"', /comma/],
      ['cards.cache_bytes = "64MB"', /MiB/],
      ['http.listen = ":8080"', /127\.0\.0\.1:8080.*0\.0\.0\.0:8080/],
      ['http.public_url = "a.example"', /http:\/\/ or https:\/\/.*first/],
      ['http.public_url = "http://a:$PORT"', /variable was not expanded/],
      ['mesh.join = ["http://b:8081"]', /URL of an API/],
      [String.raw`node.data_dir = "C:\rollcall\node"`, /control character.*single quotes/],
      [String.raw`node.data_dir = "C:\Users\ada"`, /line 1.*backslash.*single quotes/],
      ['node.name =\u00a0"a"', /no-break space/],
      ['node.data_dir = "$HOME/data"', /variable/],
      ['node.data_dir = "~ada/data"', /another user/],
    ] as const
    for (const [line, cause] of cases) {
      writeFileSync('node.toml', `${line}\n`)
      const { code, stderr } = await show(desk, ['--config=node.toml'])
      assert.match(stderr, cause, line)
      assert.equal(code, 2)
    }
  }),
)

test(
  'variables of an env file are read, and quotes and mistyped names are reported',
  inHome(async (desk) => {
    const environment = {
      ROLLCALL_NODE_DATA_DIR: `"${desk.path('data')}"`,
      ROLLCALL_HTTP_TRUST_PROXY: 'True',
      ROLLCALL_LOG_LEVEL: 'INFO',
      ROLLCALL_SYNC_INTERVAL_SECONDS: '30s',
      ROLLCALL_REGISTRATON_POLICY: 'token',
      ROLLCALL_DATA_DIR: '/srv/rollcall',
      ROLCALL_KEY: 'k',
      ROLLCALL_NODE: 'a',
    }
    mkdirSync(desk.path('data'))
    writeFileSync(desk.path('data', 'admin-tokens'), '')
    for (const command of ['node check', 'node config show', 'token list', 'context list']) {
      const { code, stderr } = await desk.call(command.split(' '), environment)
      assert.equal(code, 0, stderr)
      assert.equal(stderr.match(/ROLLCALL_REGISTRATON_POLICY.*ROLLCALL_REGISTRATION_POLICY\?/g)?.length, 1, command)
      assert.match(stderr, /ROLLCALL_DATA_DIR.*ROLLCALL_NODE_DATA_DIR\?/)
      assert.match(stderr, /ROLCALL_KEY.*ROLLCALL_KEY\?/)
      if (command !== 'context list') assert.match(stderr, /node\.data_dir.*quotes/)
    }
    const checked = JSON.parse((await desk.call(['node', 'check', '--json'], environment)).stdout)
    assert.deepEqual([checked.data_dir, checked.warnings.length, existsSync('"')], [desk.path('data'), 5, false])

    const injected = {
      ROLLCALL_SERVICE_HOST: '10.0.0.1',
      ROLLCALL_PORT: 'tcp://10.0.0.1:8080',
      ROLLCALL_PORT_8080_TCP_ADDR: '10.0.0.1',
      ROLLCALL_NODE_NAME: '/web/rollcall-node',
      ROLLCALL_NODE_ENV_ROLLCALL_CONFIG: '/etc/rollcall/node.toml',
      ROLLCALL_SERVICE: 'tides',
      ROLLCALL_RUN_ID: '1',
    }
    const { stderr, value } = await show(desk, [], injected)
    assert.equal(stderr, '')
    assert.notEqual(value('node.name'), injected.ROLLCALL_NODE_NAME)
  }),
)

test(
  'every text file reads alike in the usual encodings, and has a size limit',
  inHome(async (desk) => {
    await desk.call(['keys', 'new', '--key=key.json'])
    await desk.call(['token', 'mint', '--file=tokens', '--note=für Zürich'])
    await desk.call(['context', 'add', 'zürich', 'http://a'])
    writeFileSync('node.toml', '# Name\n[node]\nname = "zürich"\n')
    const commands = {
      'key.json': ['keys', 'show', '--key=key.json'],
      tokens: ['token', 'list', '--file=tokens'],
      '.rollcall/contexts.json': ['context', 'list'],
      'node.toml': ['node', 'config', 'show', '--config=node.toml'],
    }
    for (const [file, command] of Object.entries(commands)) {
      const [text, expected] = [readFileSync(file, 'utf8'), await desk.call(command)]
      assert.equal(expected.code, 0)
      for (const [name, encode] of Object.entries(ENCODINGS)) {
        writeFileSync(file, encode(text))
        assert.deepEqual(await desk.call(command), expected, `${file} in ${name}`)
      }
      writeFileSync(file, text + ' '.repeat(5 * 2 ** 20))
      assert.match((await desk.call(command)).stderr, /is larger than 4 MiB/, file)
    }
    assert.match((await desk.call(['keys', 'show', '--key=/dev/zero'])).stderr, /is larger than 4 MiB/)
  }),
)

test(
  'errors in JSON have a position',
  inHome(async (desk) => {
    mkdirSync('.rollcall')
    for (const file of ['key.json', 'contexts.json']) writeFileSync(`.rollcall/${file}`, '{\n  "a": "b",\n}')
    for (const command of ['keys show', 'context list'])
      assert.match((await desk.call(command.split(' '))).stderr, /line 2, column 11: a comma/)
  }),
)

test(
  'comments in the token file are skipped and kept',
  inHome(async (desk) => {
    await desk.call(['token', 'mint', '--file=tokens', `--note=${'a'.repeat(199)}😀`])
    writeFileSync('tokens', `# on call\n${readFileSync('tokens', 'utf8').trim()} # Ada\n`)
    const minted = await desk.call(['token', 'mint', '--file=tokens', '--scope=READ', '--json'])
    assert.equal(minted.code, 0, minted.stderr)
    await desk.call(['token', 'revoke', JSON.parse(minted.stdout).id, '--file=tokens'])
    assert.match(readFileSync('tokens', 'utf8'), /^# on call\n\{.*"a{199}😀".*\} # Ada\n$/)
  }),
)

test(
  'a registry needs no scheme, and no password is stored or printed',
  inHome(async (desk) => {
    assert.deepEqual(chooseRegistries({ registry: ['localhost:8081/'] }, {}).urls, ['http://localhost:8081'])
    assert.deepEqual(chooseRegistries({}, { ROLLCALL_REGISTRY_URL: '"a:1, b:2,"' }).urls, ['http://a:1', 'http://b:2'])
    assert.equal((await desk.call(['context', 'add', 'bad', 'http://a:$PORT'])).code, 2)
    await desk.call(['context', 'add', 'Prod', 'localhost:8081'])
    assert.equal((await desk.call(['context', 'use', 'prod'])).stdout, 'using Prod: http://localhost:8081\n')

    const url = 'http://ada:made-up-word@127.0.0.1:1'
    writeFileSync('.rollcall/contexts.json', JSON.stringify({ contexts: { old: [url] } }))
    const commands = [
      'context list',
      `context add new ${url}`,
      `search --registry ${url}`,
      `search --regstry=${url}`,
      `audit verify --registry=127.0.0.1:1 --node ${url}`,
      `node config show --set http.public_url=${url}`,
      `node config show --json --set http.public_url=${url}?a --join ${url} --http ada:made-up-word@a:1`,
      'context add other a:1',
    ]
    for (const command of commands) {
      const { stdout, stderr } = await desk.call(command.split(' '))
      assert.doesNotMatch(stdout + stderr, /made-up-word/, command)
    }
    assert.doesNotMatch(readFileSync('.rollcall/contexts.json', 'utf8'), /made-up-word/)
    const { code, stderr } = await show(desk, [`--set=http.public_url=${url}`])
    assert.equal(code, 2)
    assert.match(stderr, /http\.public_url/)
  }),
)

test(
  'every invitation that is printed can be used',
  inHome(async (desk) => {
    writeFileSync('cluster.key', Buffer.alloc(32, 7))
    const invite = (...addresses: readonly string[]) =>
      desk.call(['cluster', 'invite', '--data=.', ...addresses.map((address) => `--address=${address}`)])
    const invited = parseInvitation(`"${(await invite('[::1]:7', 'node-a')).stdout.trim()}"\r`)
    assert.deepEqual(invited.ok && invited.value.addresses, ['/ip6/::1/tcp/7/ws', '/dns/node-a/tcp/9001/ws'])
    assert.match((await invite('0.0.0.0')).stderr, /no node can connect/)
    assert.match((await invite(...Array.from({ length: 17 }, (_, n) => `n${n}`))).stderr, /at most 16/)
    writeFileSync('cluster.key', `${'ab'.repeat(32)}\n`)
    assert.match((await invite('a')).stderr, /is text/)
  }),
)

test(
  'usage errors mask control characters',
  inHome(async (desk) => {
    assert.match((await desk.call(['search', '--a\u009b\u202eb'])).stderr, /--a\uFFFD\uFFFDb/)
  }),
)
