/** Installs the Helm chart at a real API server, and loads what the server stored as the settings of a node. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { atBuiltDesk, type Desk, type Ended, Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { recipe } from '../e2e/support/login-recipes.ts'
import { type ApiServer, withApiServer, withoutKubernetes } from './api-server.ts'
import { checkOnlyIpv6 } from './only-ipv6.ts'
import { checkAccounts } from './service-accounts.ts'

const CHART = join(repoRoot, 'deploy/helm/rollcall')
const VALUES = `
terminationGracePeriodSeconds: 90
metricsPort: 9102
relayPort: 8090
nodeOptions: --max-old-space-size=700
settingsSecret: registry-alerts
settings:
  access:
    read: token
    open_networks: [10.20.0.0/16, 'fd00::/8']
    issuers:
      - issuer: https://login.example
        audiences: [rollcall]
    grants:
      - claims: {groups: staff}
        scopes: [search, call]
  limits.reads_per_address_per_minute: 1000000
  http:
    trust_proxy: true
    mcp: false
    public_url: https://$(POD_NAME).example.org/
  bloom:
    false_positive_rate: 0.001
  sync:
    interval_seconds: 2m
  security:
    cors_origins: [https://a.example, https://b.example]
  log:
    level: null
`

interface Pod {
  readonly automountServiceAccountToken: boolean
  readonly terminationGracePeriodSeconds: number
  readonly containers: readonly [Container]
}

interface Container {
  readonly args: readonly string[]
  readonly envFrom?: unknown
  readonly env: readonly { readonly name: string; readonly value?: string }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
}

const helm = (desk: Desk, ...args: readonly string[]): Promise<Ended> =>
  new Running(spawn('helm', args, { env: desk.environment })).ended

/** Returns the pod of the release, and its settings as the node reads them. */
const deployed = async (desk: Desk, server: ApiServer, ...command: readonly string[]) => {
  const done = await helm(desk, ...command, `--kubeconfig=${server.kubeconfig}`)
  assert.equal(done.code, 0, done.stderr)
  const path = `/apis/apps/v1/namespaces/default/statefulsets/${command[1]}`
  const pod = (await server.read<{ spec: { template: { spec: Pod } } }>(path)).spec.template.spec
  const [{ args, env, ports }] = pod.containers
  const expanded = (text = ''): string => text.replace('$(POD_NAME)', 'registry-0')
  const environment: Record<string, string> = {
    ROLLCALL_CONFIG: join(repoRoot, 'deploy/config/image.toml'),
    ...Object.fromEntries(env.map(({ name, value }) => [name, expanded(value)])),
  }
  assert.deepEqual(args.slice(0, 2), ['node', 'start'])
  const shown = await desk.call(['node', 'config', 'show', '--quiet', ...args.slice(2).map(expanded)], environment)
  assert.deepEqual([shown.code, shown.stderr], [0, ''])
  const metricsPort = ports.find(({ name }) => name === 'metrics')?.containerPort
  return { pod, environment, metricsPort, settings: shown.stdout.split('\n') }
}

const portsOf = async (server: ApiServer, service: string): Promise<readonly number[]> => {
  const path = `/api/v1/namespaces/default/services/${service}`
  return (await server.read<{ spec: { ports: readonly { port: number }[] } }>(path)).spec.ports.map(({ port }) => port)
}

const assertHas = (settings: readonly string[], expected: readonly string[]): void =>
  assert.deepEqual(
    expected.filter((line) => !settings.includes(line)),
    [],
  )

const checkChart = async (desk: Desk, server: ApiServer): Promise<void> => {
  const values = desk.path('values.yaml')
  await writeFile(values, VALUES)
  const policy = '--set=settings.registration.policy=token'
  const three = await deployed(desk, server, 'install', 'registry', CHART, '--values', values, policy)
  assertHas(three.settings, [
    'registration.policy=token',
    'access.read=token',
    'access.open_networks=["10.20.0.0/16","fd00::/8"]',
    'access.grants=[{ claims = {"groups":"staff"}, scopes = ["search","call"] }]',
    'limits.reads_per_address_per_minute=1000000',
    'http.trust_proxy=true',
    'http.mcp=false',
    'http.public_url=https://registry-0.example.org',
    'bloom.false_positive_rate=0.001',
    'sync.interval_seconds=120',
    'security.cors_origins=["https://a.example","https://b.example"]',
    'log.level=info',
    'relay.public_url=http://registry.default.svc:8090',
    'mesh.announce=["/dns/registry-0.registry-nodes.default.svc/tcp/9001/ws"]',
  ])
  assert.match(three.settings.join(), /metrics.listen=(?:\[::\]|0.0.0.0):9102,.*relay.listen=(?:\[::\]|0.0.0.0):8090,/)
  assert.deepEqual(three.pod.containers[0].envFrom, [{ secretRef: { name: 'registry-alerts' } }])
  assert.equal(three.pod.automountServiceAccountToken, false, 'no issuer needs the token of the pod')
  assert.match(three.settings.join(), /registry-2\.registry-nodes/)
  assert.deepEqual([three.pod.terminationGracePeriodSeconds, three.metricsPort], [90, 9102])
  assert.equal(three.environment.NODE_OPTIONS, '--max-old-space-size=700')
  assert.deepEqual(await portsOf(server, 'registry-nodes'), [8080, 9001, 9102])
  assert.deepEqual(await portsOf(server, 'registry'), [8080, 8090], 'metrics are not offered beside the API')

  const one = await deployed(
    desk,
    server,
    'upgrade',
    'registry',
    CHART,
    '--reset-values',
    '--set=replicas=1,keylessNodes=false',
  )
  assertHas(one.settings, ['mesh.join=[]', 'metrics.listen=', 'registration.policy=', 'access.read='])
  assert.deepEqual([one.pod.terminationGracePeriodSeconds, one.metricsPort], [30, undefined])
  assert.equal(one.environment.NODE_OPTIONS, undefined)
  assert.ok(one.pod.containers[0].volumeMounts.some(({ name }) => name === 'cluster-key'))

  const again = '--set=settings.limits.reads_per_address_per_minute=5'
  const twice = await helm(desk, 'template', 'registry', CHART, '--values', values, again)
  assert.match(twice.stderr, /limits\.reads_per_address_per_minute is given twice/)
}

/** No kubelet runs here, so a folder stands for each volume. */
const checkKeyless = async (desk: Desk, server: ApiServer): Promise<void> => {
  const { pod } = await deployed(desk, server, 'install', 'keyless', CHART)
  const [[setup], [node]] = [pod.initContainers, pod.containers]
  assert.deepEqual(node.volumeMounts, [{ name: 'data', mountPath: '/data' }])
  assert.equal(pod.volumes.find(({ name }) => name === 'cluster-key').secret.optional, true)
  const folders = Object.fromEntries(setup.volumeMounts.map(({ name, mountPath }) => [mountPath, desk.path(name)]))
  await mkdir(desk.path('cluster-key'))
  await writeFile(desk.path('cluster-key', 'cluster.key'), Buffer.alloc(32, 7))
  const { stdout, stderr } = await desk.call(setup.args.map((word) => folders[word] ?? word))
  assert.equal(stdout + stderr, `${desk.path('data')}: admitted\n`)
}

const checkLogin = async (desk: Desk, server: ApiServer): Promise<void> => {
  const values = desk.path('login.yaml')
  await writeFile(values, recipe('Kubernetes', 'yaml'))
  const { pod } = await deployed(desk, server, 'install', 'login', CHART, '--values', values)
  await checkAccounts(desk, server, pod)
}

test('the chart rejects teams and callable namespaces that could not work', { skip: withoutKubernetes() }, () =>
  atBuiltDesk(async (desk) => {
    const problemOf = async (watcher: object): Promise<string> =>
      (await helm(desk, 'template', CHART, `--set-json=watcher=${JSON.stringify({ enabled: true, ...watcher })}`))
        .stderr
    assert.match(await problemOf({ callableIn: ['shop'] }), /need watcher\.secret/)
    assert.match(await problemOf({ teams: { payments: ['shop'] } }), /need watcher\.secret/)
    assert.match(await problemOf({ secret: 'tokens', teams: { payments: [] } }), /payments/)
    assert.match(await problemOf({ secret: 'tokens', loginsIn: ['shop'] }), /needs watcher\.callableIn/)
    assert.match(await problemOf({ secret: 'tokens', callableIn: true }), /callableIn/)
    assert.equal(await problemOf({ secret: 'tokens', teams: { payments: '*', gone: null }, callableIn: ['*'] }), '')
    assert.equal(await problemOf({ teams: null, callableIn: null }), '')
  }),
)

test('the chart annotates its services, and passes a number of proxies on', { skip: withoutKubernetes() }, () =>
  atBuiltDesk(async (desk) => {
    const values = ['serviceAnnotations.a=b', 'nodesServiceAnnotations.c=d', 'settings.http.trust_proxy=2']
    const { stdout } = await helm(desk, 'template', 'registry', CHART, `--set=${values}`)
    assert.match(stdout, /name: registry\n(?: {2}.*\n)+ {2}annotations:\n {4}a: b\n/)
    assert.match(stdout, /name: registry-nodes\n(?: {2}.*\n)+ {2}annotations:\n {4}c: d\n/)
    assert.match(stdout, /trust_proxy=2|TRUST_PROXY\s+value: "2"/)
  }),
)

test('the Helm chart', { skip: withoutKubernetes() }, (t) =>
  atBuiltDesk((desk) =>
    withApiServer(desk.home, async (server) => {
      await t.test('has objects that Kubernetes accepts, and settings that the node accepts', () =>
        checkChart(desk, server),
      )
      await t.test('can show the key only to an init container', () => checkKeyless(desk, server))
      await t.test('starts closed on pods that have only IPv6', async () =>
        checkOnlyIpv6(desk, (await deployed(desk, server, 'install', 'six', CHART, '--set=replicas=2')).pod),
      )
      await t.test('lets service accounts log in as docs/login.md says', () => checkLogin(desk, server))
    }),
  ),
)
