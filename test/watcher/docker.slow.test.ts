/** How a watcher finds Docker's engine, and what it reads there. No test dials an address before it has checked it. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { LocalNames } from '../../packages/calls/watcher/src/loop/local-names.ts'
import { DockerEngine } from '../../packages/calls/watcher/src/sources/docker/engine.ts'
import { Containers, dockerSource } from '../../packages/calls/watcher/src/sources/docker/source.ts'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { selfSigned } from '../e2e/support/self-signed.ts'
import { until } from '../e2e/support/wait.ts'
import { mockEngine } from './support/mock-engine.ts'

const LOCAL = 'unix:///var/run/docker.sock'
const { signal } = new AbortController()

const write = (folder, files) => {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content))
  }
  return folder
}

/** Writes what `docker context create` does. */
const addContext = (folder, name, endpoint, certificates = {}) => {
  const id = createHash('sha256').update(name).digest('hex')
  write(join(folder, 'contexts/tls', id, 'docker'), certificates)
  return write(folder, { [`contexts/meta/${id}/meta.json`]: { Name: name, Endpoints: { docker: endpoint } } })
}

const reach = async (mock, environment) => {
  const engine = new DockerEngine(environment)
  assert.equal(engine.host.replace(' with TLS', ''), mock.host)
  await engine.negotiate(signal)
  return engine.warnings
}

test('the variables and contexts of TLS give a verified connection with a login, and never plain HTTP', (t) =>
  atDesk(async ({ home: HOME }) => {
    const [server, client] = ['server', 'client'].map((name) => selfSigned(write(join(HOME, name), { empty: '' })))
    if (server === undefined || client === undefined) return t.skip('openssl is not installed')
    const keyOf = ({ keyFile }) => readFileSync(keyFile, 'utf8')
    const secure = await mockEngine({
      tls: { cert: server.cert, key: keyOf(server), ca: client.cert, requestCert: true },
    })
    const plain = await mockEngine({})
    t.after(() => [secure, plain].map(({ close }) => close()))
    const login = { 'cert.pem': String(client.cert), 'key.pem': keyOf(client) }
    const all = { ...login, 'ca.pem': String(server.cert) }
    const home = write(join(HOME, '.docker'), all)
    addContext(home, 'verified', { Host: secure.host }, all)
    addContext(home, 'unverified', { Host: secure.host, SkipTLSVerify: true }, login)
    addContext(home, 'plain', { Host: plain.host })
    const wrong = write(join(HOME, 'wrong'), { ...login, 'ca.pem': String(client.cert) })
    const verify = { HOME, DOCKER_HOST: secure.host, DOCKER_TLS_VERIFY: '1' }
    for (const environment of [
      verify,
      { ...verify, HOME: wrong, DOCKER_CERT_PATH: home },
      { HOME, DOCKER_HOST: secure.host, DOCKER_TLS: '1', DOCKER_CERT_PATH: wrong },
      { HOME, DOCKER_CONTEXT: 'verified' },
      { HOME, DOCKER_CONTEXT: 'unverified' },
    ])
      assert.deepEqual(await reach(secure, environment), [])
    await assert.rejects(reach(secure, { ...verify, DOCKER_CERT_PATH: wrong }), /self.signed/)
    for (const environment of [
      { ...verify, DOCKER_HOST: plain.host },
      { ...verify, DOCKER_HOST: plain.host.replace('tcp', 'http'), DOCKER_CERT_PATH: join(HOME, 'none') },
      { ...verify, DOCKER_HOST: '', DOCKER_CONTEXT: 'plain' },
    ])
      await assert.rejects(reach(plain, environment), { code: 'EPROTO' })
  }))

test('a path in DOCKER_HOST goes before each request, and the scheme may be left out', async (t) => {
  const mock = await mockEngine({ basePath: '/docker' })
  t.after(mock.close)
  for (const DOCKER_HOST of [mock.host, `${mock.host}/`, mock.host.replace('tcp://', '')])
    assert.deepEqual(await reach(mock, { DOCKER_HOST }), [])
})

test('DOCKER_HOST comes before DOCKER_CONTEXT and the current context, and what has no effect is named', () =>
  atDesk(async ({ home: HOME }) => {
    const [a, b] = ['tcp://a.example:2375', 'tcp://b.example:2375']
    const home = write(join(HOME, '.docker'), { 'config.json': { currentContext: 'a' } })
    for (const [name, Host] of Object.entries({ a, b, far: 'ssh://c.example', gone: `unix://${HOME}/none` }))
      addContext(home, name, { Host })
    const other = addContext(write(join(HOME, 'other'), { 'config.json': { currentContext: 'a' } }), 'a', { Host: b })
    const broken = write(join(HOME, 'broken'), { 'config.json': '{ "auths": hush' })
    for (const [environment, host, warning] of [
      [{}, a, /^$/],
      [{ DOCKER_CONTEXT: 'b' }, b, /^$/],
      [{ DOCKER_CONTEXT: 'default' }, LOCAL, /^$/],
      [{ DOCKER_CONFIG: other }, b, /^$/],
      [{ DOCKER_HOST: b }, b, /^$/],
      [{ DOCKER_HOST: b, DOCKER_CONTEXT: 'a' }, b, /^DOCKER_CONTEXT has no effect/],
      [{ DOCKER_CONTEXT: 'none' }, LOCAL, /has no context none/],
      [{ DOCKER_CONTEXT: 'far' }, LOCAL, /far has no unix/],
      [{ DOCKER_CONTEXT: 'gone' }, LOCAL, /the socket of gone does not exist/],
      [{ DOCKER_CONFIG: broken }, LOCAL, /invalid JSON: line 1, column 12: expected a value;/],
      [{ DOCKER_HOST: 'unix:///a', DOCKER_TLS_VERIFY: '1' }, 'unix:///a', /^DOCKER_TLS_VERIFY has no effect/],
      [{ DOCKER_CERT_PATH: home }, a, /^DOCKER_CERT_PATH has no effect/],
      [{ DOCKER_TLS_VERIFY: '0' }, `${a} with TLS`, /turns TLS on.*ca\.pem does not exist/],
      [{ DOCKER_API_VERSION: '1.40' }, a, /^DOCKER_API_VERSION has no effect/],
    ]) {
      const engine = new DockerEngine({ HOME, ...environment })
      assert.equal(engine.host, host, JSON.stringify(environment))
      assert.match(engine.warnings.join(), warning)
    }
  }))

test('run prints these warnings, also if the engine cannot be used', () =>
  atDesk(async (desk) => {
    const { stderr } = await desk.run(['run', '--docker'], {
      DOCKER_HOST: `unix://${desk.path('none')}`,
      DOCKER_TLS_VERIFY: '1',
    })
    assert.match(stderr, /DOCKER_TLS_VERIFY has no effect.*cannot use the Docker engine/s)
  }))

test('a container is inspected if the list does not tell its health', async (t) => {
  const mock = await mockEngine({})
  const end = new AbortController()
  const [asked, problems] = [[], []]
  let downs = ''
  const listener = {
    want: (targets) => {
      downs = targets.map(({ down = 'up' }) => down).join()
    },
    warn: (problem) => problems.push(problem),
  }
  const labels = { 'rollcall.url': 'http://a.example' }
  const run = (details) =>
    mock.run({ gone: labels, checked: labels, unchecked: labels, unlisted: {} }, (name) => {
      asked.push(name)
      return { gone: 404, checked: details, unchecked: { State: { Health: { Status: '' } } } }[name]
    })
  const shows = (down) => until(30_000, down, async () => downs === `up,${down},up`)
  run({ State: { Health: { Status: 'unhealthy' } } })
  const followed = dockerSource(new DockerEngine({ DOCKER_HOST: mock.host }), {}).follow(listener, end.signal)
  t.after(() => {
    end.abort()
    return followed.finally(mock.close)
  })
  await shows('the container is unhealthy')
  downs = ''
  run(403)
  await until(30_000, 'a warning', async () => /cannot inspect .* answered 403/.test(problems.join()))
  await shows('the container is unhealthy')
  run({ State: { Healthcheck: { Status: 'healthy' } } })
  await shows('up')
  assert.deepEqual(
    asked.filter((name) => name.startsWith('un')),
    ['unchecked'],
  )
})

test('the end of a container is noticed if the list shows it later than the event', async (t) => {
  const mock = await mockEngine({})
  const end = new AbortController()
  const downs = []
  const listener = { want: ([target]) => downs.push(target.down), warn: assert.fail }
  mock.run({ web: { 'rollcall.url': 'http://a.example' } })
  const followed = dockerSource(new DockerEngine({ DOCKER_HOST: mock.host }), {}).follow(listener, end.signal)
  t.after(() => {
    end.abort()
    return followed.finally(mock.close)
  })
  await until(30_000, 'the first list', async () => downs.length > 0)
  const showInList = mock.kill('web')
  // The regular lists would take minutes for this.
  await until(30_000, 'ten more lists', async () => downs.length > 10)
  showInList()
  await until(30_000, 'the end', async () => downs.at(-1) === 'the container exited with code 137')
})

const targetsOf = (...containers) => {
  const running = { State: 'running', NetworkSettings: { Networks: { net: { IPAddress: '192.0.2.1' } } } }
  const all = containers.map((one, at) => ({ ...running, Names: ['/web'], Created: at, ...one }))
  return new LocalNames().resolve(new Containers({}, assert.fail).update(all, 0), new Set())
}

test('a container and a service of a project that share a name are two services', () => {
  const Labels = { 'rollcall.port': '80' }
  const compose = { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': 'web' }
  const targets = targetsOf({ Names: ['/shop-web-1'], Labels: { ...Labels, ...compose } }, { Labels })
  assert.deepEqual(
    targets.map(({ name }) => name),
    ['web', 'container-web'],
  )
})

test("labels without effect and the host's network get a warning that names rollcall.url", () => {
  const warningsOf = (Labels, rest) => targetsOf({ Labels, ...rest })[0].warnings.join('\n')
  const onHost = { NetworkSettings: { Networks: {} }, HostConfig: { NetworkMode: 'host' } }
  const labels = { 'rollcall.port': '80', 'rollcall.path': 'mcp', 'rollcall.network': 'net' }
  assert.match(warningsOf(labels, onHost), /127\.0\.0\.1.*rollcall\.url\nrollcall\.network has no effect/)
  assert.equal(
    warningsOf({ ...labels, 'rollcall.url': 'http://a.example' }, onHost),
    ['port', 'path', 'network'].map((key) => `rollcall.${key} has no effect beside rollcall.url`).join('\n'),
  )
  assert.equal(warningsOf(labels), '')
})
