/** What `cluster init` writes and refuses, and a node that starts from such a folder. `npm run test:machines` runs the folders on Docker. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import fs, { cpSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { test } from 'node:test'
import { formatInvitation, loadConfig, parseInvitation, startNode } from '@rollcall/node'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { createCa, issue, pemOfKey } from '../../packages/command/cluster/src/machines/certificates.ts'
import { eventually } from '../access/policy-support.ts'
import { freePort } from '../e2e/support/free-port.ts'

const TWO = ['--node', 'm1.example.org', '--node', 'm2.example.org']
const DAY_MS = 86_400_000

const atLaptop = (work) =>
  atDesk((desk) => {
    const call = (...args) => desk.call(['cluster', 'init', desk.path('prod'), '--image', 'rollcall:test', ...args])
    const init = async (...args) => {
      const { code, stdout, stderr } = await call(...args)
      assert.equal(code, 0, stderr)
      return stdout + stderr
    }
    const read = (path) => readFileSync(desk.path('prod', path), 'utf8')
    const files = () =>
      globSync('**/*', { cwd: desk.path('prod') })
        .filter((path) => statSync(desk.path('prod', path)).isFile())
        .map((path) => [path, read(path)])
        .sort()
    const refuses = async (args, pattern) => {
      const before = files()
      const { code, stderr } = await call(...args)
      assert.match(stderr, pattern)
      assert.deepEqual([code, files()], [2, before])
    }
    return work({ desk, init, read, files, refuses })
  })

test('a repetition changes nothing, with the keys or without, and a new machine changes no other', () =>
  atLaptop(async ({ desk, init, files }) => {
    await init(...TWO)
    const ofMachines = () => files().filter(([path]) => /^m[12]\//.test(path))
    const before = ofMachines()
    assert.match(
      await init('--node', 'HTTPS://M1.Example.net./'),
      /for m in m1.example.net; do .*m1 stays m1.example.org/s,
    )
    for (const name of ['cluster.key', 'ca.key']) rmSync(desk.path('prod', name))
    const all = files()
    assert.match(await init(...TWO), /scp -r \S+\/\$m\/\* .*status --wait 2m \|\| break/)
    assert.deepEqual([files(), ofMachines()], [all, before])
  }))

for (const writer of ['this version', '0.6.0'])
  test(`in a folder that ${writer} has written, the printed loop leaves the private keys only at the machines`, () =>
    atLaptop(async ({ desk, init, read, files }) => {
      await init(...TWO)
      const seed = readFileSync(desk.path('prod/m1/config/node.key'))
      const invitation = () => parseInvitation(read('m1/invitation.env').split('=')[1]).value
      const first = { ...invitation(), seed: undefined }
      const tlsKey = read('m1/config/tls.key')
      const certificate = read('m1/config/tls.pem')
      if (writer === '0.6.0') {
        const withKey = formatInvitation({ ...first, seed })
        for (const name of ['machines.json', 'm1/invitation.env'])
          writeFileSync(desk.path('prod', name), read(name).replace(formatInvitation(first), withKey))
        rmSync(desk.path('prod/m1/config/node.key'))
      }
      const standIns = `ssh() { mkdir -p "$1"; }; rollcall() { :; }; scp() { cp "\${@:1:$#-1}" "\${m}"; }`
      const update = async () => {
        const [loop] = /for m in .*/.exec(await init())
        execFileSync('bash', ['-ec', `${standIns}; ${loop}`], { cwd: desk.path() })
      }
      await update()
      for (const name of ['cluster.key', 'ca.key']) rmSync(desk.path('prod', name))
      await update()

      const invitations = JSON.parse(read('machines.json')).machines.map((one) => parseInvitation(one.invitation).value)
      assert.deepEqual([invitation(), invitations[0], invitations[1].seed], [first, first, undefined])
      assert.deepEqual(
        files().flatMap(([path, text]) => (path.endsWith('.key') || text.includes('PRIVATE KEY') ? path : [])),
        [],
      )
      const atMachine = (name) => readFileSync(desk.path('m1/config', name))
      assert.deepEqual(atMachine('node.key'), seed)
      assert.deepEqual([String(atMachine('tls.key')), String(atMachine('tls.pem'))], [tlsKey, certificate])
    }))

test('a mistake is refused with its cause, and changes no file', () =>
  atLaptop(async ({ desk, init, refuses }) => {
    await refuses([], /name each machine/)
    assert.match((await desk.call(['cluster', 'init', desk.path('prod')])).stderr, /has no machines.json/)
    for (const [host, pattern] of [
      ['localhost', /rollcall dev/],
      ['m1.example.org,m2.example.org', /neither a name nor an IP address/],
      ['m1.example.org:9001', /is for HTTPS/],
    ])
      await refuses(['--node', host], pattern)
    await refuses(['--node', 'm1.example.org', 'm2.example.org'], /each machine with its own --node/)
    await refuses([...TWO, '--restore', desk.path('backup')], /needs the latest key/)
    await init(...TWO)
    await refuses(['--tls', desk.path('missing.pem')], /cannot read .*missing.pem/)
    await refuses(['--tls', desk.path('prod/policy.toml')], /not in PEM format/)
    await refuses(['--tls', desk.path('prod/m1/config/tls.pem')], /for m1.example.org was given together with its key/)
    await refuses(['--tls', 'acme', '--ca', desk.path('prod/ca.key')], /that of a CA, not its key/)
    rmSync(desk.path('prod/ca.key'))
    await refuses(['--node', 'm3.example.org'], /needs the key of the CA/)
    writeFileSync(desk.path('prod/cluster.key'), Buffer.alloc(32, 1))
    await refuses([], /that of another cluster/)
    writeFileSync(desk.path('prod/node.toml'), '[alerts]\nwebhook = "x"\n')
    await refuses([], /alerts.webhook/)
    writeFileSync(desk.path('prod/node.toml'), '[node]\nbackup_dir = "/nfs"\n')
    await refuses([], /node.backup_dir in \S+node.toml would have no effect/)
    rmSync(desk.path('prod/machines.json'))
    await refuses(TWO, /has a cluster key, but no machines.json/)
    const other = await desk.call([
      'cluster',
      'init',
      desk.path('other/prod'),
      '--node',
      'x.example.org',
      '--image',
      'x',
    ])
    assert.match(other.stderr, /the context prod leads to https:\/\/m1.example.org/)
  }))

const SAVED = {
  'as they are': (text) => text,
  'with Windows line ends and a byte order mark': (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`,
  'in UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'indented, below comments': (text) => `Bag Attributes\nsubject=CN = Müller\n${text.replaceAll(/^/gm, '  ')}`,
}

for (const [how, save] of Object.entries(SAVED))
  test(`each machine gets the certificate for its name from files ${how}`, () =>
    atLaptop(async ({ desk, init, read }) => {
      const ca = await createCa('company', Date.now())
      const hosts = ['m2.example.org', 'm1.example.org', 'other.example.org']
      const [second, first, other] = await Promise.all(hosts.map((host) => issue(ca, host, Date.now())))
      const expired = await issue(ca, 'm1.example.org', Date.now() - 900 * DAY_MS)
      const all = [expired, second, other, first]
      writeFileSync(desk.path('chains'), save([ca, ...all].map(({ chain }) => chain.join('')).join('')))
      writeFileSync(desk.path('keys'), save(all.map(({ key }) => pemOfKey(key)).join('')))
      writeFileSync(desk.path('ca'), save(ca.chain + pemOfKey(ca.key)))
      await init(...TWO, '--tls', desk.path('keys'), '--tls', desk.path('chains'), '--ca', desk.path('ca'))
      await init()
      assert.deepEqual(['m1/config/tls.pem', 'm1/config/tls.key', 'm2/config/tls.key', 'm2/config/ca.pem'].map(read), [
        first.chain + ca.chain,
        pemOfKey(first.key),
        pemOfKey(second.key),
        String(ca.chain),
      ])
    }))

test('a change of the certificates keeps the earlier CA trusted, and can be taken back', () =>
  atLaptop(async ({ desk, init, read, refuses }) => {
    await init(...TWO)
    const own = read('ca.pem')
    assert.match(await init('--tls', 'acme'), /open port 443 and 80 /)
    assert.doesNotMatch(read('m1/config/Caddyfile'), /acme_ca_root/)
    await init('--tls', 'own')
    const ca = await createCa('company', Date.now())
    const { chain, key } = await issue(ca, '*.example.org', Date.now())
    writeFileSync(desk.path('tls'), chain + pemOfKey(key))
    writeFileSync(desk.path('ca'), String(ca.chain))
    await refuses(['--tls', desk.path('tls')], /would not trust the certificate of m1/)
    assert.match(await init('--tls', desk.path('tls'), '--ca', desk.path('ca')), /ca.pem has changed/)
    assert.equal(read('ca.pem'), own + ca.chain)
  }))

/** Runs `work` on a disk that is full after so many writes. A write that fails has emptied its file, as it does on a real disk. */
const withRoomFor = async (t, writes, work) => {
  let left = writes
  const limited =
    (write) =>
    (file, ...rest) => {
      if (left-- > 0) return write(file, ...rest)
      if (typeof file === 'string') fs.closeSync(fs.openSync(file, 'w'))
      throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
    }
  t.mock.method(fs, 'writeFileSync', limited(fs.writeFileSync))
  t.mock.method(fs.promises, 'writeFile', limited(fs.promises.writeFile))
  syncBuiltinESMExports()
  return work().finally(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })
}

for (const isNew of [true, false])
  test(`wherever a full disk ends ${isNew ? 'a new cluster' : 'a change of the certificates'}, the advice completes it`, (t) =>
    atLaptop(async ({ desk, init, read }) => {
      const ca = await createCa('company', Date.now())
      const { chain, key } = await issue(ca, '*.example.org', Date.now())
      writeFileSync(desk.path('tls'), chain + pemOfKey(key))
      writeFileSync(desk.path('ca'), String(ca.chain))
      const files = ['--tls', desk.path('tls'), '--ca', desk.path('ca')]
      const words = ['cluster', 'init', desk.path('prod'), '--image', 'x', ...TWO, ...files]
      for (let writes = 0; ; writes++) {
        rmSync(desk.path('prod'), { recursive: true, force: true })
        if (!isNew) await init(...TWO)
        const own = isNew ? '' : read('ca.pem')
        const first = await withRoomFor(t, writes, () => desk.call(words))
        if (first.code === 0) return assert.ok(writes > 10)
        assert.match(first.stderr, /no space left on device/)
        const second = await desk.call(/Run `rollcall (.*)`/.exec(first.stderr)?.[1].split(' ') ?? words)
        assert.equal(second.code, 0, second.stderr)
        assert.deepEqual([read('ca.pem'), read('m2/config/tls.key')], [own + ca.chain, pemOfKey(key)])
        if (!isNew) assert.match(first.stderr + second.stderr, /added a CA to ca.pem|ca.pem has changed/)
      }
    }))

test('a machine that is gone leaves the invitations of the others, which would wait for it', () =>
  atLaptop(async ({ desk, init, read }) => {
    await init(...TWO, '--node', 'typo.example.org')
    const invitation = () => parseInvitation(read('m1/invitation.env').split('=')[1]).value
    const { decisions } = invitation()
    const key = read('m1/config/node.key')
    const file = JSON.parse(read('machines.json'))
    writeFileSync(desk.path('prod/machines.json'), JSON.stringify({ ...file, machines: file.machines.slice(0, 2) }))
    await init('--node', 'm3.example.org')
    const addresses = ['m2', 'm3'].map((name) => `/dns/${name}.example.org/tcp/9001/ws`)
    assert.deepEqual(invitation(), { ...invitation(), decisions, addresses })
    assert.equal(read('m1/config/node.key'), key)
  }))

test('a certificate of the own CA is renewed in its last year', (t) =>
  atLaptop(async ({ init, read }) => {
    await init(...TWO)
    const endOf = () => new X509Certificate(read('m1/config/tls.pem')).validToDate.getTime()
    const before = endOf()
    t.mock.method(Date, 'now', () => before - 300 * DAY_MS)
    await init()
    assert.equal(endOf(), before + 520 * DAY_MS)
  }))

test('C12: a node starts from its folder, and the context gives commands its CA, key and token, but no editor', () =>
  atLaptop(async ({ desk, init, read }) => {
    const port = await freePort()
    // The command refuses loopback, where no other machine could reach a node.
    await init('--node', `192.0.2.1:${port}`)
    writeFileSync(
      desk.path('prod/machines.json'),
      read('machines.json').replace('"host": "192.0.2.1"', '"host": "127.0.0.1"'),
    )
    await init()
    const tls = ['certificate_file=tls.pem', 'key_file=tls.key'].map(
      (one) => `http.tls_${one.replace('=', `=${desk.path('prod/192.0.2.1/config')}/`)}`,
    )
    const mesh = `127.0.0.1:${await freePort()}`
    const options = { address: '127.0.0.1', data: desk.path('data'), http: `127.0.0.1:${port}`, mesh }
    const invitation = parseInvitation(read('192.0.2.1/invitation.env').split('=')[1]).value
    cpSync(desk.path('prod/192.0.2.1/config/node.key'), desk.path('data/node.key'))
    const node = await startNode(loadConfig({ ...options, set: [...tls, 'log.level=error'] }, {}).config, {
      invitation,
    })
    const run = (line) => desk.call(line.split(' '))
    const done = async (line) => {
      const { code, stdout, stderr } = await run(line)
      assert.equal(code, 0, stdout + stderr)
      return stdout.trim()
    }
    const nodes = [node]
    try {
      await done('status --wait 1m')
      await done('team create payments')
      const token = await done('team token payments --note Alice -q')
      assert.match((await run('token revoke alice')).stderr, /is a note, and nothing was revoked.*: \w{12} \("Alice", /)
      assert.match((await run('connect claude-code --write')).stderr, /it cannot call tools yet/)
      assert.deepEqual(globSync(desk.path('.rollcall/editor-*')), [])
      assert.match(await done(`whoami --token ${token}`), /^team +payments/m)

      await done(`team token payments --compose ${desk.path('watcher')}`)
      assert.equal(readFileSync(desk.path('watcher/config/ca.pem'), 'utf8'), read('ca.pem'))
      assert.match((await run(`team token payments --compose ${desk.path('watcher')}`)).stderr, /is not empty/)

      const { node_id: id } = JSON.parse(await done('cluster invite --note spare --json'))
      assert.match(await done('cluster invitations'), new RegExp(`^NODE.*\\n${id} .* spare$`))
      assert.match(await done(`cluster remove ${id}`), /^withdrew the invitation/)
      const key = readFileSync(desk.path('prod/cluster.key'))
      rmSync(desk.path('prod/cluster.key'))
      assert.equal(await done(`cluster invitations -q --registry https://127.0.0.1:${port}`), '')

      const prod = desk.path('prod')
      assert.match(
        (await run(`cluster rekey --out ${prod}`)).stderr,
        /lack the keys of payments; put the cluster key back/,
      )
      await done(`backup ${desk.path('backup')} --online`)
      mkdirSync(desk.path('heir'))
      writeFileSync(desk.path('heir/cluster.key'), Buffer.alloc(32, 1))
      const restore = `--restore ${desk.path('backup')}`
      assert.match(
        (await run(`cluster init ${desk.path('heir')} ${restore} ${TWO.join(' ')}`)).stderr,
        /belongs to another cluster/,
      )
      writeFileSync(desk.path('prod/cluster.key'), key)
      assert.match((await run(`cluster init ${prod} ${restore}`)).stderr, /If they are all lost, pass --yes/)

      const joining = { invitation: parseInvitation(await done(`cluster invite -q --address ${mesh}`)).value }
      const edge = { name: 'far', data: desk.path('edge'), http: '127.0.0.1:0', mesh: '127.0.0.1:0' }
      nodes.push(
        await startNode(loadConfig({ ...edge, set: ['node.mode=edge', 'log.level=error'] }, {}).config, joining),
      )
      await eventually('the edge node', () => node.registry.cluster.view().nodes.some(({ name }) => name === 'far'))
      const [, handover] = /copy (\S+) into the data directory of each.*\n +\w+ +far, an edge node\n\w/.exec(
        await done(`cluster rekey --out ${prod}`),
      )
      assert.ok(existsSync(handover))
      cpSync(desk.path('prod/before-new-key'), prod, { recursive: true })
      await init()
      await done('team token payments')
      assert.equal(existsSync(desk.path('prod/192.0.2.1/config/handover')), false)

      await done(`context add prod https://127.0.0.1:${port} https://127.0.0.1:${await freePort()}`)
      assert.match((await run('ls')).stderr, /missing token/)
    } finally {
      for (const one of nodes) await one.stop()
    }
  }))

test('the public URL and the announced address follow from the address of a node, unless they are set', () => {
  const addressesOf = (address, ...set) => {
    const { config, problems } = loadConfig({ address, set }, {})
    return (
      problems?.join() ??
      `${config.http.publicUrl} ${config.mesh.announce} ${/^(?:\[::\]|0\.0\.0\.0):/.test(config.http.listen)}`
    )
  }
  assert.equal(addressesOf('m1.example.org'), 'http://m1.example.org:8081 /dns/m1.example.org/tcp/9001/ws true')
  assert.equal(addressesOf('fd00::1', 'mesh.listen=[::]:7'), 'http://[fd00::1]:8081 /ip6/fd00::1/tcp/7/ws true')
  assert.equal(
    addressesOf('m1', 'http.listen=10.0.0.1:443', 'http.tls_key_file=k'),
    'https://m1 /dns/m1/tcp/9001/ws false',
  )
  assert.equal(
    addressesOf('m1', 'http.public_url=https://lb', 'mesh.announce=10.0.0.1:1'),
    'https://lb /ip4/10.0.0.1/tcp/1/ws true',
  )
  assert.match(addressesOf('m1:9001'), /leave out the port/)
  assert.match(addressesOf('https://m1'), /leave out the scheme/)
})

test('a node warns in the last month of its certificate', () =>
  atDesk(async (desk) => {
    for (const [ageDays, kinds] of [
      [780, []],
      [800, ['certificate_expiring']],
    ]) {
      const { chain, key } = await issue(await createCa('company', Date.now()), 'm1', Date.now() - ageDays * DAY_MS)
      writeFileSync(desk.path('tls'), chain + pemOfKey(key))
      const set = [
        'log.level=error',
        ...['certificate', 'key'].map((name) => `http.tls_${name}_file=${desk.path('tls')}`),
      ]
      const node = await startNode(
        loadConfig({ data: desk.path('data'), http: '127.0.0.1:0', mesh: '127.0.0.1:0', set }, {}).config,
      )
      const { warnings } = node.registry.cluster.view()
      await node.stop()
      assert.deepEqual(
        warnings.map(({ kind }) => kind),
        kinds,
      )
    }
  }))
