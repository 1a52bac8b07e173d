/** Tests that `rollcall doctor` reports connection problems with cause and remedy. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { hasConverged } from './support/cluster-view.ts'
import { freePort } from './support/free-port.ts'
import { NativeSession, registerNatively } from './support/native-agent.ts'
import { Cluster } from './support/node-process.ts'
import { type ProxyFaults, ReverseProxy } from './support/reverse-proxy.ts'
import { selfSigned } from './support/self-signed.ts'
import { until } from './support/wait.ts'
import { ZyndAgent } from './support/zynd-agent.ts'

let cluster: Cluster

before(async () => {
  cluster = await Cluster.start(2)
  await until(20_000, 'converged', () => hasConverged(cluster.node(0).url, 2))
})
after(() => cluster.stop())

const LADDER = 'dns tcp tls http clock websocket hello beat record status second_node instances key cluster'.split(' ')

interface Rung {
  readonly rung: string
  readonly result: 'ok' | 'fail' | 'skipped'
  readonly cause?: string
  readonly remedy?: string
}

interface DoctorReport {
  readonly code: number | null
  readonly rungs: readonly Rung[]
  /** `fail` and `skipped` rungs by result, the rest is ok. */
  readonly results: Readonly<Record<string, string>>
  of(rung: string): Rung
}

const runDoctor = async (desk: Desk, ...args: readonly string[]): Promise<DoctorReport> => {
  const words = ['doctor', '--json', ...args]
  // Node reads this variable only at the start of a process.
  const { code, stdout, stderr } = await (desk.environment.NODE_EXTRA_CA_CERTS ? desk.run(words) : desk.call(words))
  assert.notEqual(stdout, '', stderr)
  const { rungs }: { rungs: readonly Rung[] } = JSON.parse(stdout)
  assert.deepEqual(
    rungs.map(({ rung }) => rung),
    LADDER,
  )
  return {
    code,
    rungs,
    results: Object.fromEntries(
      rungs.filter(({ result }) => result !== 'ok').map(({ rung, result }) => [rung, result]),
    ),
    of: (name) => rungs.find(({ rung }) => rung === name) ?? assert.fail(name),
  }
}

/** Runs `work` with the key and id of a registered agent. */
const asAgent = (work: (desk: Desk, id: string) => Promise<void>): Promise<void> =>
  atBuiltDesk(async (desk) => {
    desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
    const { stdout } = await desk.call(['keys', 'new', '--quiet'])
    const { code, stderr } = await desk.call(['register', '--name', 'patient', '--url', cluster.node(0).url])
    assert.equal(code, 0, stderr)
    await work(desk, stdout.trim())
  })

const behind = async (faults: ProxyFaults, work: (url: string) => Promise<void>): Promise<void> => {
  const proxy = await ReverseProxy.before(cluster.node(0).url, faults)
  try {
    await work(proxy.url)
  } finally {
    proxy.stop()
  }
}

/** Expected results from step `first` on, after an earlier step failed. */
const above = (first: string): Record<string, string> =>
  Object.fromEntries(LADDER.slice(LADDER.indexOf(first)).map((rung) => [rung, 'skipped']))

test('all checks are ok for a registered entity, which is inactive afterwards', () =>
  asAgent(async (desk, id) => {
    const { code, results, of } = await runDoctor(desk)
    assert.deepEqual([code, results], [0, { dns: 'skipped', tls: 'skipped' }])
    assert.match(of('dns').cause ?? '', /is an IP address/)
    const { stdout } = await desk.call(['info', id, '--quiet'])
    assert.equal(stdout, 'inactive\n')
  }))

test('L8a: the doctor does not end the session of a running agent', () =>
  asAgent(async (desk) => {
    const running = desk.start(['run'])
    await running.printed(/connected/)
    const { code, results, of } = await runDoctor(desk)
    assert.deepEqual([code, results], [0, { dns: 'skipped', tls: 'skipped', beat: 'skipped' }])
    assert.match(of('beat').cause ?? '', /--take-over/)
    assert.equal(running.hasEnded, false)
    running.kill('SIGTERM')
    assert.equal((await running.ended).code, 0)
  }))

for (const [dropped, named] of [
  ['upgrade', 'Upgrade'],
  ['connection', 'Connection'],
  ['sec-websocket-key', 'Sec-WebSocket-Key'],
] as const) {
  test(`a proxy that drops the header ${named} is reported with a remedy`, () =>
    asAgent((desk, id) =>
      behind({ drops: [dropped] }, async (url) => {
        const { code, results, of } = await runDoctor(desk, id, '--registry', url)
        assert.equal(code, 5)
        assert.deepEqual([results.http, results.websocket, results.beat], [undefined, 'fail', 'skipped'])
        assert.match(of('websocket').cause ?? '', new RegExp(`did not receive the header ${named}`, 'i'))
        assert.match(of('websocket').remedy ?? '', /proxy_set_header Upgrade/)
      }),
    ))
}

test('a clock that differs from that of the node is reported with the difference', () =>
  asAgent((desk) =>
    behind({ sets: () => ({ date: new Date(Date.now() + 3_600_000).toUTCString() }) }, async (url) => {
      const { code, results, of } = await runDoctor(desk, '--registry', url)
      assert.deepEqual([code, results.clock], [4, 'fail'])
      assert.match(
        of('clock').cause ?? '',
        /^this clock is 3(?:599|600|601)\.\d s behind the node's clock \(limit 2 s\)$/,
      )
      assert.match(of('clock').remedy ?? '', /NTP/)
    }),
  ))

test('a wrong key is reported', () =>
  asAgent(async (desk, id) => {
    const other = desk.path('other.json')
    await desk.call(['keys', 'new', '--key', other])
    const { code, results, of } = await runDoctor(desk, id, '--key', other)
    assert.deepEqual([code, results.hello, results.beat, results.key], [1, undefined, 'skipped', 'fail'])
    assert.match(of('beat').cause ?? '', /other\.json is not the key of this instance/)
    assert.match(of('key').cause ?? '', /holds ed25519:\S+, the record has ed25519:/)
    assert.match(of('key').remedy ?? '', /--key/)
    assert.match(of('status').cause ?? '', /^not running, no heartbeat yet$/)
  }))

test("somebody else's active entity is healthy", () =>
  asAgent(async (desk, id) => {
    await desk.start(['run']).printed(/connected/)
    for (const path of [desk.path('none.json'), desk.path('other.json')]) {
      const { code, results } = await runDoctor(desk, id, '--key', path)
      assert.deepEqual([code, results], [0, { dns: 'skipped', tls: 'skipped', beat: 'skipped', key: 'skipped' }])
      const { stdout } = await desk.call(['doctor', id, '--key', path])
      assert.match(stdout, /^the instance is healthy \(4 skipped\)$/m)
      assert.doesNotMatch(stdout, /regist(?:er|ration)\b/)
      await desk.call(['keys', 'new', '--key', desk.path('other.json')])
    }
  }))

for (const { fault, options, reason, remedy } of [
  {
    fault: 'a wrong clock',
    options: () => ({ timeMs: Date.now() - 3_600_000 }),
    reason: /node-1 rejected a heartbeat .*\(clock_skew\): the clock of the sender is 3600 s behind/,
    remedy: /NTP/,
  },
  {
    fault: 'a wrong key',
    options: () => ({ signer: new ZyndAgent('other') }),
    reason: /node-1 rejected a heartbeat .*\(signature_invalid\): .* not signed by its key; anyone can send one/,
    remedy: /own key file/,
  },
]) {
  test(`an agent that another node rejects because of ${fault} gets this reason`, () =>
    atBuiltDesk(async (desk) => {
      const agent = new ZyndAgent(fault)
      assert.equal((await registerNatively(cluster.node(1).url, agent)).status, 201)
      const session = await NativeSession.open(cluster.node(1).url, [agent])
      session.socket.send(session.frame(agent, options()))
      await session.socket.nextOf('error')
      const { code, of } = await runDoctor(desk, agent.id, '--registry', cluster.node(0).url)
      assert.deepEqual([code, of('status').result], [4, 'fail'])
      assert.match(of('status').cause ?? '', reason)
      assert.match(of('status').remedy ?? '', remedy)
      await session.socket.close()
    }))
}

test('T1: a deregistered entity is distinguished from an unknown one', () =>
  asAgent(async (desk, id) => {
    await desk.call(['deregister', id])
    const gone = await runDoctor(desk)
    assert.equal(gone.code, 3)
    for (const rung of ['hello', 'record']) assert.match(gone.of(rung).cause ?? '', /^entity_deregistered/)
    assert.match(gone.of('record').remedy ?? '', /register/)
    assert.deepEqual(
      [gone.of('beat').result, gone.of('status').result, gone.of('key').result],
      Array(3).fill('skipped'),
    )

    const never = await runDoctor(desk, `zns:${'0'.repeat(32)}`)
    assert.equal(never.code, 3)
    assert.match(never.of('record').cause ?? '', /^entity_not_found/)
  }))

test('a closed port, an unresolvable name and missing TLS are reported, and later checks are skipped', () =>
  asAgent(async (desk) => {
    const port = await freePort()
    const dead = await runDoctor(desk, '--registry', `http://127.0.0.1:${port}`)
    assert.deepEqual([dead.code, dead.results], [5, { ...above('dns'), tcp: 'fail' }])
    assert.match(dead.of('tcp').cause ?? '', /ECONNREFUSED/)
    assert.match(dead.of('tcp').remedy ?? '', /start the node/)

    const nameless = await runDoctor(desk, '--registry', 'http://registry.invalid:8081')
    assert.deepEqual([nameless.code, nameless.results], [5, { ...above('dns'), dns: 'fail' }])
    assert.match(nameless.of('dns').cause ?? '', /^cannot resolve registry\.invalid/)
    assert.notEqual(nameless.of('dns').remedy, undefined)

    const plain = await runDoctor(desk, '--registry', cluster.node(0).url.replace('http:', 'https:'))
    assert.deepEqual(
      [plain.code, plain.results.tcp, plain.results.tls, plain.results.http],
      [5, undefined, 'fail', 'skipped'],
    )
    assert.match(plain.of('tls').remedy ?? '', /use http:/)
  }))

test('a node that cannot look up a name is diagnosed nevertheless', () =>
  atBuiltDesk(async (desk) => {
    const port = await freePort()
    const dead = await runDoctor(desk, 'patient', '--registry', `http://127.0.0.1:${port}`)
    assert.deepEqual([dead.code, dead.of('tcp').result], [5, 'fail'])

    const lonely = await cluster.add({ join: [`/ip4/127.0.0.1/tcp/${port}/ws`] })
    const { of } = await runDoctor(desk, 'patient', '--registry', lonely.url)
    assert.match(of('http').cause ?? '', /not yet synced .*; cannot reach .*ECONNREFUSED/)
    assert.match(of('record').cause ?? '', /could not look up patient/)
    await lonely.kill()
  }))

test('a server that is not a registry is reported, and checks of an entity are skipped without one', () =>
  atBuiltDesk(async (desk) => {
    await behind({ overrides: () => ({ hello: 'world' }) }, async (url) => {
      const { code, of } = await runDoctor(desk, '--registry', url)
      assert.equal(code, 5)
      assert.match(of('http').cause ?? '', /is not a rollcall node/)
    })
    const alone = await runDoctor(desk, '--registry', cluster.node(0).url)
    const { cluster: _checked, ...ofEntity } = above('hello')
    assert.deepEqual([alone.code, alone.results], [0, { ...ofEntity, dns: 'skipped', tls: 'skipped' }])
    assert.match(alone.of('hello').cause ?? '', /no instance to check/)
  }))

test('a person reads one line a rung, and the remedy under the one that fails', () =>
  asAgent(async (desk) => {
    const port = await freePort()
    const { stdout } = await desk.call(['doctor', '--registry', `http://127.0.0.1:${port}`])
    assert.match(
      stdout,
      /^ {2}fail {5}tcp +cannot connect to 127\.0\.0\.1 port \d+ \(ECONNREFUSED\)\n +→ No process listens there/m,
    )
    assert.match(stdout, /^ {2}skipped {2}tls +tcp: failed$/m)
    assert.match(stdout, /^failed at tcp \(13 skipped\)$/m)
  }))

test('an untrusted certificate is reported with a working remedy', (t) =>
  asAgent(async (desk) => {
    const certificate = selfSigned(desk.home)
    if (certificate === undefined) return t.diagnostic('skipped: openssl is not installed')
    await behind({ tls: certificate }, async (url) => {
      const { code, results, of } = await runDoctor(desk, '--registry', url)
      assert.deepEqual([code, results.tcp, results.tls, results.http], [5, undefined, 'fail', 'skipped'])
      assert.match(of('tls').remedy ?? '', /NODE_EXTRA_CA_CERTS/)
      desk.environment.NODE_EXTRA_CA_CERTS = certificate.certFile
      const trusted = await runDoctor(desk, '--registry', url)
      assert.deepEqual([trusted.code, trusted.results], [0, { dns: 'skipped' }])
    })
  }))
