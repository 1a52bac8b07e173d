/** Commands without a registry: usage, failures and local commands. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { createServer } from 'node:net'
import { describe, test } from 'node:test'
import { atDesk, type Desk } from './command.ts'

const ID = 'zns:0123456789abcdef0123456789abcdef'

/** Returns the URL of a port that was free a moment ago. */
const nowhere = (): Promise<string> =>
  new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const address = server.address()
      const port = typeof address === 'object' && address !== null ? address.port : 0
      server.close(() => resolve(`http://127.0.0.1:${port}`))
    })
  })

describe('command line', () => {
  test('help and version go to standard output and exit with 0', () =>
    atDesk(async (desk) => {
      const help = await desk.call(['--help'])
      assert.equal(help.code, 0)
      assert.match(help.stdout, /^Usage: rollcall/)
      const { version: expected } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'))
      for (const form of ['--version', 'version']) {
        const version = await desk.call([form])
        assert.deepEqual([version.code, version.stdout.trim()], [0, expected])
      }
    }))

  const wrong: readonly (readonly [args: readonly string[], says: RegExp])[] = [
    [[], /Usage: rollcall/],
    [['dance'], /unknown command/],
    [['node'], /Usage: rollcall node/],
    [['search', '--color', 'red'], /unknown option/],
    [['search', '--status', 'paused'], /Allowed choices are active, inactive, any/],
    [['search', '--limit', 'many'], /Expected a whole number/],
    [['name', 'bind'], /missing required argument/],
    [['register', '--name', 'weather'], /requires --name and --url/],
    [['update', ID], /nothing to change/],
    [['update', ID, '--set', 'color=red'], /unknown field .*; expected one of name, entity_url/],
    [['update', ID, '--set', 'entity_pricing={'], /invalid JSON/],
    [['--registry', 'ftp://x', 'search'], /is not an http or https URL/],
    [['node', 'check', '--set', 'heartbeat.color=red'], /heartbeat\.color/],
    [['node', 'config', 'show', '--set', 'nonsense'], /section\.key=value/],
    [['node', 'drain'], /needs an admin token.*`rollcall token mint` creates/],
    [['node', 'drain', '--token', '“rca_a”'], /invalid token: .* without quotes/],
    [['remove', ID, '--older-than', '30d'], /--older-than, .* have no effect on ids/],
    [['remove', '--deregistered', '--search', 'spam'], /--search cannot be used/],
    [['remove', '--unused', '--search', ' '], /--search needs a text/],
    [['remove', '--unused', '--data', '/nowhere'], /no cluster key at \/nowhere\/cluster\.key/],
  ]
  for (const [args, says] of wrong) {
    test(`rollcall ${args.join(' ')} exits with 2 and explains the usage error`, () =>
      atDesk(async (desk) => {
        const { code, stderr } = await desk.call(args)
        assert.match(stderr, says)
        assert.equal(code, 2)
      }))
  }
})

describe('keys', () => {
  const newKey = async (desk: Desk, ...args: string[]): Promise<Record<string, string>> => {
    const { code, stdout, stderr } = await desk.call(['--json', ...args])
    assert.equal(code, 0, stderr)
    return JSON.parse(stdout)
  }

  test('new writes a key file readable only by its owner, and does not overwrite it', () =>
    atDesk(async (desk) => {
      const made = await newKey(desk, 'keys', 'new')
      assert.equal(made.path, desk.path('.rollcall', 'key.json'))
      assert.equal(statSync(desk.path('.rollcall', 'key.json')).mode & 0o777, 0o600)
      assert.deepEqual(await newKey(desk, 'keys', 'show'), made)
      const again = await desk.call(['keys', 'new'])
      assert.equal(again.code, 4)
      assert.match(
        again.stderr,
        /^rollcall: forbidden: .*already exists and was not overwritten; pass --force to overwrite it\.$/m,
      )
      assert.deepEqual(await newKey(desk, 'keys', 'show'), made)
      assert.notEqual((await newKey(desk, 'keys', 'new', '--force')).public_key, made.public_key)
    }))

  test('arguments from a file with Windows line endings have no carriage return', () =>
    atDesk(async (desk) => {
      await newKey(desk, 'keys', 'new', '--key', `${desk.path('key.json')}\r`)
      assert.deepEqual(readdirSync(desk.home), ['key.json'])
    }))

  test('derive returns the same key for the same index and writes it to --out', () =>
    atDesk(async (desk) => {
      const developer = await newKey(desk, 'keys', 'new')
      const file = desk.path('agents', 'two.json')
      const two = await newKey(desk, 'keys', 'derive', '--index', '2', '--out', file)
      assert.equal((await newKey(desk, 'keys', 'derive', '--index', '2')).public_key, two.public_key)
      assert.notEqual((await newKey(desk, 'keys', 'derive')).public_key, two.public_key)
      const shown: unknown = await newKey(desk, '--key', file, 'keys', 'show')
      assert.deepEqual(shown, {
        ...two,
        derived_from: { developer_id: developer.developer_id, entity_index: 2 },
      })
    }))

  test('the key file is chosen from --key, ROLLCALL_KEY and the home directory, in this order', () =>
    atDesk(async (desk) => {
      const [flag, variable] = [desk.path('flag.json'), desk.path('variable.json')]
      const ids = [
        await newKey(desk, '--key', flag, 'keys', 'new'),
        await newKey(desk, '--key', variable, 'keys', 'new'),
        await newKey(desk, 'keys', 'new'),
      ].map(({ agent_id }) => agent_id)
      const asked = await Promise.all([
        desk.call(['whoami', '--quiet', '--key', flag], { ROLLCALL_KEY: variable }),
        desk.call(['whoami', '--quiet'], { ROLLCALL_KEY: variable }),
        desk.call(['whoami', '--quiet']),
      ])
      assert.deepEqual(
        asked.map(({ stdout }) => stdout.trim()),
        ids,
      )
    }))

  test('a missing key file exits with 3 and a hint, an invalid one with 1', () =>
    atDesk(async (desk) => {
      const missing = await desk.call(['whoami'])
      assert.equal(missing.code, 3)
      assert.match(missing.stderr, /create one with `rollcall keys new`/)
      const unnamed = await desk.call(['tools'])
      assert.equal(unnamed.code, 3)
      assert.match(unnamed.stderr, /name a service or an instance/)
      writeFileSync(desk.path('broken.json'), '{"private_key": "no"}')
      const broken = await desk.call(['whoami', '--key', desk.path('broken.json')])
      assert.equal(broken.code, 1)
      assert.match(broken.stderr, /private_key is not 32 or 64 bytes/)
    }))
})

describe('registry', () => {
  test('is chosen from flags, ROLLCALL_REGISTRY_URL, ZYND_REGISTRY_URL, the configuration file and the default', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      await mkdir(desk.path('.zynd'))
      await mkdir(desk.path('other'))
      const file = '{"registry_url":"http://file"}'
      const both = { ROLLCALL_REGISTRY_URL: 'http://one, http://two', ZYND_REGISTRY_URL: 'http://zynd' }
      const chosen = async (args: readonly string[], environment: Record<string, string> = {}): Promise<unknown> => {
        const { stdout } = await desk.call([...args, 'whoami', '--json'], environment)
        const { registries, registry_source } = JSON.parse(stdout)
        return [registries, registry_source]
      }
      assert.deepEqual(await chosen([]), [['http://127.0.0.1:8081'], 'default'])
      writeFileSync(desk.path('.zynd', 'config.json'), file)
      writeFileSync(desk.path('other', 'config.json'), '{"registry_url":"http://elsewhere"}')
      assert.deepEqual(await chosen([]), [['http://file'], desk.path('.zynd', 'config.json')])
      assert.deepEqual(await chosen([], { ZYND_HOME: desk.path('other') }), [
        ['http://elsewhere'],
        desk.path('other', 'config.json'),
      ])
      assert.deepEqual(await chosen([], { ZYND_REGISTRY_URL: 'http://zynd' }), [['http://zynd'], 'ZYND_REGISTRY_URL'])
      assert.deepEqual(await chosen([], both), [['http://one', 'http://two'], 'ROLLCALL_REGISTRY_URL'])
      assert.deepEqual(await chosen(['--registry', 'http://a', '--registry', 'http://b'], both), [
        ['http://a', 'http://b'],
        '--registry',
      ])
    }))

  test('is never replaced by the default if a file names it in another form', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      await mkdir(desk.path('.zynd'))
      writeFileSync(desk.path('.zynd', 'config.json'), '{"registry_url":["http://file"]}')
      const listed = await desk.call(['whoami'])
      assert.deepEqual([listed.code, /config\.json is not one URL/.test(listed.stderr)], [2, true])
      const file = desk.path('.rollcall', 'contexts.json')
      const text = '{"contexts":{"home":"http://home"}}'
      writeFileSync(file, text)
      const added = await desk.call(['context', 'add', 'work', 'http://work'])
      assert.deepEqual([added.code, /context home in .* is not a list/.test(added.stderr)], [2, true])
      assert.equal(readFileSync(file, 'utf8'), text)
    }))

  test('can be saved as a context, which variables and flags override', () =>
    atDesk(async (desk) => {
      const ok = async (...args: readonly string[]): Promise<string> => {
        const { code, stdout, stderr } = await desk.call(args)
        assert.equal(code, 0, stderr)
        return stdout
      }
      await ok('keys', 'new')
      await ok('context', 'add', 'home', 'http://home')
      await ok('context', 'add', 'work', 'http://one', 'http://two')
      await ok('context', 'use', 'work')
      assert.match(await ok('context', 'list'), /^\* +work +http:\/\/one, http:\/\/two$/m)
      const chosen = async (args: readonly string[], environment = {}): Promise<unknown> => {
        const { registries, registry_source } = JSON.parse((await desk.call([...args, '--json'], environment)).stdout)
        return [registries.join(), registry_source]
      }
      const variable = { ROLLCALL_REGISTRY_URL: 'http://variable' }
      assert.deepEqual(await chosen(['whoami']), ['http://one,http://two', 'context work'])
      assert.deepEqual(await chosen(['whoami'], variable), ['http://variable', 'ROLLCALL_REGISTRY_URL'])
      assert.deepEqual(await chosen(['whoami', '--context', 'home'], variable), ['http://home', 'context home'])
      await ok('context', 'remove', 'work')
      assert.deepEqual(await chosen(['whoami']), ['http://127.0.0.1:8081', 'default'])
      const unknown = await desk.call(['search', '--context', 'work'])
      assert.deepEqual([unknown.code, /no context work; saved contexts: home\./.test(unknown.stderr)], [2, true])
    }))

  test('that is unreachable is named as that of a context, if it is one', () =>
    atDesk(async (desk) => {
      await desk.call(['context', 'add', 'prod', await nowhere()])
      assert.match((await desk.call(['ls', '--context', 'prod'])).stderr, /uses the context prod.*--registry/)
    }))

  test('that is unreachable exits with 5, as text and as JSON', () =>
    atDesk(async (desk) => {
      const registry = await nowhere()
      await desk.call(['keys', 'new'])
      const commands = [
        ['search', 'weather'],
        ['ls', '--status', 'offline'],
        ['get', ID],
        ['status'],
        ['info', ID],
        ['info', ID, '--all-nodes'],
        ['register', '--name', 'a', '--url', 'http://a'],
        ['deregister', ID],
        ['node', 'status'],
        ['node', 'peers'],
      ]
      for (const command of commands) {
        const { code, stderr } = await desk.call([...command, '--registry', registry])
        assert.match(
          stderr,
          /^rollcall: unreachable: .*ECONNREFUSED.*\. Check the URL, and that a node runs there; `rollcall dev` starts/m,
        )
        assert.equal(code, 5, command.join(' '))
      }
      const { code, stderr, stdout } = await desk.call(['search', '--json', '--registry', registry])
      assert.equal(code, 5)
      assert.equal(stdout, '')
      const report = JSON.parse(stderr)
      assert.deepEqual([report.error, report.registry], ['unreachable', registry])
    }))
})

describe('run without a registry', () => {
  test('keeps retrying, and exits with 0 when stopped', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      const running = desk.start([
        'run',
        '--name',
        'a',
        '--url',
        'http://a',
        '--no-detect',
        '--check',
        'none',
        '--registry',
        await nowhere(),
      ])
      await running.printed(/not registered yet: .*(?:\n.*)*not registered yet/)
      running.kill('SIGTERM')
      assert.equal((await running.ended).code, 0)
    }))

  test('still runs the wrapped command, and exits with its code', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      const args = [
        'run',
        '--name',
        'a',
        '--url',
        'http://a',
        '--no-detect',
        '--check',
        'none',
        '--registry',
        await nowhere(),
        '--',
      ]
      const ended = await desk.run([...args, 'sh', '-c', 'echo "$0 $1"; exit 7', '--quiet', '--json'])
      assert.equal(ended.stdout, '--quiet --json\n', 'only the output of the command')
      assert.equal(ended.code, 7)
      assert.match(ended.stderr, /sh exited with code 7/)
    }))

  test('forwards signals to the wrapped command and waits for it', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      const script =
        "process.on('SIGTERM', () => { console.log('stopped'); process.exit(3) }); setInterval(() => {}, 1000); console.log('up')"
      const args = [
        'run',
        '--name',
        'a',
        '--url',
        'http://a',
        '--no-detect',
        '--check',
        'none',
        '--registry',
        await nowhere(),
        '--',
      ]
      const running = desk.start([...args, process.execPath, '-e', script])
      await running.printed(/^up$/m)
      running.kill('SIGTERM')
      const ended = await running.ended
      assert.equal(ended.stdout, 'up\nstopped\n')
      assert.equal(ended.code, 3)
    }))

  test('a command that cannot be started exits with 1', () =>
    atDesk(async (desk) => {
      await desk.call(['keys', 'new'])
      const { code, stderr } = await desk.call(['run', '--', desk.path('no-such-program')])
      assert.equal(code, 1)
      assert.match(stderr, /ENOENT/)
    }))
})

describe('node start, check and config show', () => {
  test('start with an invalid setting exits with 2 and names the setting', () =>
    atDesk(async (desk) => {
      const { code, stderr } = await desk.run(['node', 'start', '--set', 'heartbeat.interval_seconds=0'])
      assert.match(stderr, /heartbeat\.interval_seconds/)
      assert.equal(code, 2)
    }))

  test('a valid configuration with a writable data directory is ok', () =>
    atDesk(async (desk) => {
      const { code, stdout } = await desk.call(['node', 'check', '--data', desk.path('data'), '--json'])
      const { access, ...rest } = JSON.parse(stdout)
      assert.deepEqual([code, rest], [0, { ok: true, problems: [], data_dir: desk.path('data') }])
      assert.match(access, /^closed, so reading and registering will need a token/)
    }))

  test('a data directory that is a file exits with 1', () =>
    atDesk(async (desk) => {
      writeFileSync(desk.path('data'), '')
      const { code, stderr } = await desk.call(['node', 'check', '--data', desk.path('data')])
      assert.match(stderr, /is not writable: EEXIST/)
      assert.equal(code, 1)
    }))

  test('check reports a TLS file that the node could not use', () =>
    atDesk(async (desk) => {
      const files = [
        '--set',
        'http.tls_certificate_file=/nowhere/cert.pem',
        '--set',
        'http.tls_key_file=/nowhere/key.pem',
      ]
      const { code, stderr } = await desk.call(['node', 'check', '--data', desk.path('data'), ...files])
      assert.match(stderr, /invalid http\.tls_certificate_file .*\/nowhere\/cert\.pem/)
      assert.equal(code, 1)
    }))

  test('check reports every problem of a configuration', () =>
    atDesk(async (desk) => {
      const wrong = ['--set', 'heartbeat.interval_seconds=-1', '--set', 'search.max_limit=x']
      const { code, stdout } = await desk.call(['node', 'check', '--json', ...wrong])
      assert.deepEqual([code, JSON.parse(stdout).problems.length], [2, 2])
    }))

  test('config show prints each setting with its value and source', () =>
    atDesk(async (desk) => {
      const { stdout } = await desk.call(['node', 'config', 'show', '--name', 'n1', '--json'], {
        ROLLCALL_HEARTBEAT_INTERVAL_SECONDS: '20',
      })
      const settings: { key: string; value: string; source: string }[] = JSON.parse(stdout)
      const sourceOf = (key: string): string | undefined => settings.find((setting) => setting.key === key)?.source
      assert.deepEqual(
        [sourceOf('node.name'), sourceOf('heartbeat.interval_seconds'), sourceOf('http.listen')],
        ['flag --name', 'environment ROLLCALL_HEARTBEAT_INTERVAL_SECONDS', 'default'],
      )
    }))
})
