import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import {
  type Config,
  ConfigError,
  environmentName,
  FAST_PROFILE,
  loadConfig,
  type NodeOptions,
  profileAssignments,
  readValue,
  SETTINGS,
  showConfig,
} from '@rollcall/node'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-config-'))
after(() => rmSync(folder, { recursive: true }))

let files = 0
const fileWith = (text: string): string => {
  const path = join(folder, `${files++}.toml`)
  writeFileSync(path, text)
  return path
}

const configOf = (options: NodeOptions, environment: Record<string, string> = {}): Config => {
  const loaded = loadConfig(options, environment)
  if (!loaded.ok) throw new ConfigError(loaded.problems)
  return loaded.config
}

const problemsOf = (options: NodeOptions, environment: Record<string, string> = {}): string => {
  const loaded = loadConfig(options, environment)
  return loaded.ok ? '' : loaded.problems.join('\n')
}

describe('sources', () => {
  const file = fileWith(
    '[heartbeat]\ninterval_seconds = 21\nmax_clock_skew_seconds = 22\n[sync]\ninterval_seconds = 23\n',
  )
  const environment = {
    ROLLCALL_HEARTBEAT_MAX_CLOCK_SKEW_SECONDS: '32',
    ROLLCALL_SYNC_INTERVAL_SECONDS: '33',
  }
  const options = { config: file, set: ['sync.interval_seconds=43'] }

  test('flags override the environment, which overrides the file, which overrides the defaults', () => {
    const { heartbeat, sync } = configOf(options, environment)
    assert.equal(heartbeat.inactiveThresholdSeconds, 300)
    assert.equal(heartbeat.intervalSeconds, 21)
    assert.equal(heartbeat.maxClockSkewSeconds, 32)
    assert.equal(sync.intervalSeconds, 43)
  })

  test('variables from a file with Windows line endings have no carriage return', () => {
    const { node, http } = configOf({}, { ROLLCALL_NODE_DATA_DIR: '/data\r', ROLLCALL_HTTP_MCP: 'false\r' })
    assert.deepEqual([node.dataDir, http.mcp], ['/data', false])
  })

  test('config show names the source of each setting', () => {
    const shown = new Map(showConfig(options, environment).map(({ key, source }) => [key, source]))
    assert.equal(shown.get('heartbeat.inactive_threshold_seconds'), 'default')
    assert.equal(shown.get('heartbeat.interval_seconds'), `file ${file}`)
    assert.equal(shown.get('heartbeat.max_clock_skew_seconds'), 'environment ROLLCALL_HEARTBEAT_MAX_CLOCK_SKEW_SECONDS')
    assert.equal(shown.get('sync.interval_seconds'), 'flag --set')
    assert.equal(shown.size, SETTINGS.length)
  })

  test('short flags set their settings, and --join is repeatable', () => {
    const join = ['/ip4/10.0.0.1/tcp/9001/ws', '/dns4/node-b/tcp/9001/ws']
    const config = configOf({ name: 'a', data: '/d', http: '[::1]:80', mesh: '/ip4/0.0.0.0/tcp/1/ws', join })
    assert.equal(config.node.name, 'a')
    assert.equal(config.node.dataDir, '/d')
    assert.equal(config.http.listen, '[::1]:80')
    assert.equal(config.mesh.listen, '/ip4/0.0.0.0/tcp/1/ws')
    assert.deepEqual(config.mesh.join, join)
  })

  test('lists are arrays in the file and comma-separated elsewhere', () => {
    const config = fileWith('[security]\ncors_origins = ["https://a.example", "https://b.example"]\n')
    assert.deepEqual(configOf({ config }).security.corsOrigins, ['https://a.example', 'https://b.example'])
    const variable = { ROLLCALL_SECURITY_CORS_ORIGINS: 'https://c.example, https://d.example' }
    assert.deepEqual(configOf({ config }, variable).security.corsOrigins, ['https://c.example', 'https://d.example'])
    assert.deepEqual(configOf({ config }, { ROLLCALL_SECURITY_CORS_ORIGINS: '' }).security.corsOrigins, [])
  })

  test('the default name is the host name', () => {
    assert.equal(configOf({}).node.name, hostname())
  })

  test('variables of other programs are ignored', () => {
    assert.equal(problemsOf({}, { ROLLCALL_REGISTRY_URL: 'http://x', PATH: '/bin', ZYND_HOME: '/z' }), '')
    const kubernetes = {
      ROLLCALL_NODE_SERVICE_HOST: '10.0.0.1',
      ROLLCALL_NODE_SERVICE_PORT_HTTP: '80',
      ROLLCALL_NODE_PORT: 'tcp://10.0.0.1:80',
      ROLLCALL_NODE_PORT_80_TCP_ADDR: '10.0.0.1',
    }
    assert.equal(problemsOf({}, kubernetes), '')
    assert.match(problemsOf({}, { ROLLCALL_HTTP_PORT: '80' }), /^unknown setting http\.port/)
  })
})

describe('errors', () => {
  test('an unknown key is reported with the most similar one', () => {
    const config = fileWith('[heartbeat]\nintervall_seconds = 30\n')
    assert.equal(
      problemsOf({ config }),
      `unknown setting heartbeat.intervall_seconds (file ${config}); did you mean heartbeat.interval_seconds?`,
    )
    assert.match(problemsOf({ set: ['nothing.like.this=1'] }), /^unknown setting nothing\.like\.this \(flag --set\)\.$/)
    assert.match(
      problemsOf({}, { ROLLCALL_HEARTBEAT_INTERVAL: '1' }),
      /^unknown setting .*environment ROLLCALL_HEARTBEAT_INTERVAL\)/,
    )
    assert.match(problemsOf({ config: fileWith('name = "a"\n') }), /^name .* is not in a section/)
  })

  test('an invalid value is reported with the allowed ones', () => {
    assert.equal(
      problemsOf({}, { ROLLCALL_HEARTBEAT_INTERVAL_SECONDS: 'often' }),
      'invalid heartbeat.interval_seconds = "often" (environment ROLLCALL_HEARTBEAT_INTERVAL_SECONDS): expected a number of seconds from 0.05 to 3600.',
    )
    assert.match(
      problemsOf({ http: 'here' }),
      /^invalid http\.listen = here \(flag --http\): expected HOST:PORT with a port/,
    )
    assert.match(problemsOf({ join: ['node-b'] }), /^invalid mesh\.join = "node-b" \(flag --join\).*has no port/)
    assert.match(problemsOf({ set: ['node.mode=half'] }), /expected one of full, edge\.$/)
    assert.match(
      problemsOf({ set: ['gossip.batch_window_ms=1.5'] }),
      /expected a whole number of milliseconds from 0 to 1000/,
    )
    assert.match(problemsOf({ set: ['security.zynd_signatures=maybe'] }), /expected true or false/)
    assert.match(problemsOf({ set: ['node.name'] }), /expected section\.key=value/)
  })

  test('a syntax error in the file is reported with its position', () => {
    const config = fileWith('[node]\nname = \n')
    assert.match(problemsOf({ config }), new RegExp(`^invalid configuration file ${config}: line 2, column \\d+: `))
    assert.match(problemsOf({ config: join(folder, 'none.toml') }), /^cannot read configuration file .*: ENOENT/)
  })

  test('a text with the wrong quotes is reported with the reason', () => {
    const curly = fileWith('[node]\nname = “a”\n')
    assert.match(problemsOf({ config: curly }), /line 2, column 8: .*expected "text" in straight quotes/)
  })

  test('a file that is not UTF-8 is rejected', () => {
    const config = fileWith('')
    writeFileSync(config, '[node]\nname = "München"\n', 'latin1')
    assert.match(problemsOf({ config }), /is not UTF-8 text/)
  })

  test('all problems are reported', () => {
    assert.equal(problemsOf({ http: 'x', mesh: 'y', set: ['a.b=1'] }).split('\n').length, 3)
  })

  test('a possible secret is not repeated in the error', () => {
    const [, ...rest] = problemsOf({ set: [`mesh.cluster_key_file=${'s'.repeat(5000)}`] }).split(' = ')
    assert.match(rest.join(''), /^\*{8} \(flag --set\)/)
  })
})

describe('L11: constraints between settings', () => {
  const rejects = (set: readonly string[], sentence: RegExp): void => assert.match(problemsOf({ set }), sentence)

  test('L11: the threshold is at least three intervals', () => {
    const rest = ['heartbeat.max_clock_skew_seconds=1']
    rejects(
      ['heartbeat.inactive_threshold_seconds=89.9', ...rest],
      /^invalid heartbeat\.inactive_threshold_seconds = 89\.9: must be at least 90 \(3 × heartbeat\.interval_seconds\)/,
    )
    assert.equal(problemsOf({ set: ['heartbeat.inactive_threshold_seconds=90', ...rest] }), '')
  })

  test('L11: the threshold is at least four skews and two intervals', () => {
    rejects(
      ['heartbeat.inactive_threshold_seconds=239'],
      / = 239: must be at least 300 \(4 × heartbeat\.max_clock_skew/,
    )
    assert.equal(problemsOf({ set: ['heartbeat.inactive_threshold_seconds=300'] }), '')
  })

  test('L11a: the idle limit of sessions is longer than the threshold', () => {
    rejects(
      ['limits.socket_idle_seconds=300'],
      /^invalid limits\.socket_idle_seconds = 300: must be more than 300 \(heartbeat/,
    )
    assert.equal(problemsOf({ set: ['limits.socket_idle_seconds=300.5'] }), '')
    assert.equal(configOf({ set: ['heartbeat.inactive_threshold_seconds=20m'] }).limits.socketIdleSeconds, 1260)
  })

  test('F3: an edge node serves no DNS', () => {
    rejects(['node.mode=edge', 'dns.listen=127.0.0.1:5353'], /^invalid dns\.listen = 127\.0\.0\.1:5353: must be empty/)
    assert.equal(problemsOf({ set: ['node.mode=edge'] }), '')
  })

  test('the default page size is at most the maximum', () => {
    rejects(
      ['search.default_limit=101'],
      /^invalid search\.default_limit = 101: must be at most 100 \(search\.max_limit\)/,
    )
  })

  test('fractions of seconds are allowed and compared with a tolerance', () => {
    const { heartbeat } = configOf({
      set: [
        'heartbeat.interval_seconds=0.1',
        'heartbeat.inactive_threshold_seconds=0.4',
        'heartbeat.max_clock_skew_seconds=0.05',
      ],
    })
    assert.equal(heartbeat.intervalSeconds, 0.1)
    const tight = ['interval_seconds=0.1', 'inactive_threshold_seconds=0.6', 'max_clock_skew_seconds=0.1']
    assert.equal(problemsOf({ set: tight.map((pair) => `heartbeat.${pair}`) }), '')
  })
})

describe('the list of settings', () => {
  test('every default is valid, and every key is section.name with a unique variable', () => {
    for (const setting of SETTINGS) {
      assert.deepEqual(readValue(setting, setting.default, '/home'), { value: setting.default }, setting.key)
      assert.match(setting.key, /^[a-z]+\.[a-z]+(_[a-z]+)*$/)
      assert.match(setting.reason, /[.]$/)
    }
    assert.equal(new Set(SETTINGS.map(({ key }) => environmentName(key))).size, SETTINGS.length)
  })

  test('numbers outside their bounds are rejected', () => {
    for (const setting of SETTINGS) {
      if (setting.kind !== 'number' && setting.kind !== 'integer') continue
      for (const value of [setting.min, setting.max]) assert.deepEqual(readValue(setting, value, ''), { value })
      for (const value of [setting.min - 0.01, setting.max + 1, Number.NaN])
        assert.deepEqual(readValue(setting, value, ''), { cause: '' })
    }
  })

  test('config show masks possible secrets and prints paths of existing files', () => {
    const file = fileWith('a key')
    const shown = (value: string): string | undefined =>
      showConfig({ set: [`mesh.cluster_key_file=${value}`] }, {}).find(({ key }) => key === 'mesh.cluster_key_file')
        ?.value
    assert.equal(shown('the secret itself'), '********')
    assert.equal(shown(file), file)
    assert.equal(shown(''), '')
    assert.throws(() => showConfig({ http: 'x' }, {}), ConfigError)
  })

  test('the fast profile is valid and sets all its values', () => {
    const set = [...profileAssignments(FAST_PROFILE)]
    const shown = showConfig({ set }, {}).filter(({ source }) => source === 'flag --set')
    assert.equal(shown.length, FAST_PROFILE.length)
    assert.equal(configOf({ set }).heartbeat.inactiveThresholdSeconds, 10)
  })
})

describe('formats', () => {
  const allowed = (key: string, value: string): boolean => problemsOf({ set: [`${key}=${value}`] }) === ''

  test('listen addresses are HOST:PORT', () => {
    for (const good of ['127.0.0.1:0', 'localhost:65535', '[::]:8080', 'node-a.example:80']) {
      assert.ok(allowed('http.listen', good), good)
    }
    for (const bad of ['', '8080', ':8080', '127.0.0.1', '127.0.0.1:65536', '::1:80', '[::1', 'https://a:80']) {
      assert.ok(!allowed('http.listen', bad), bad)
    }
  })

  test('mesh addresses are WebSocket multiaddrs', () => {
    const id = '12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB'
    const good = [
      '/ip4/0.0.0.0/tcp/0/ws',
      '/ip6/::1/tcp/1/ws',
      '/dns4/a/tcp/443/wss',
      `/dns/a/tcp/443/tls/ws/p2p/${id}`,
    ]
    for (const address of good) assert.ok(allowed('mesh.listen', address), address)
    const bad = ['', 'a', '/ip4/300.0.0.1/tcp/1/ws', '/ip4/1.1.1.1/tcp/1', '/ip4/1.1.1.1/tcp/70000/ws']
    for (const address of [...bad, `/ip4/1.1.1.1/tcp/1/ws/p2p/${id}x`])
      assert.ok(!allowed('mesh.join', address) || address === '', address)
  })

  test('public URLs and origins use http or https', () => {
    assert.ok(allowed('http.public_url', '') && allowed('http.public_url', 'https://a.example/registry'))
    assert.ok(
      !allowed('http.public_url', 'a.example') &&
        !allowed('http.public_url', 'ws://a') &&
        !allowed('http.public_url', 'http://a?b'),
    )
    assert.ok(
      allowed('security.cors_origins', '*') && allowed('security.cors_origins', 'http://a:80,ftp://b') === false,
    )
    assert.ok(!allowed('security.cors_origins', 'https://b/path'))
  })
})

test('open networks get one spelling, and a wide one gets a warning', () => {
  const load = (text: string) => loadConfig({ set: [`access.open_networks=${text}`] }, {})
  const [usual, wide, wrong] = [load('10.0.0.0/8, 192.168.1.7, FD00::/8'), load('10.20.0.5/1'), load('10.0.0.0/33')]
  assert.ok(usual.ok && wide.ok && !wrong.ok)
  assert.deepEqual(
    [usual.config.access.openNetworks, usual.warnings],
    [['10.0.0.0/8', '192.168.1.7/32', 'fd00::/8'], []],
  )
  assert.match(wide.warnings.join(), /matches public addresses too/)
  assert.match(wrong.problems.join(), /only 32 bits/)
})
