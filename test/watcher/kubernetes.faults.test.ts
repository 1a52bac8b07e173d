/** `rollcall run --kubernetes` at a real API server, with the arguments and the account that the Helm chart gives it. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { test } from 'node:test'
import { startAgent } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { withApiServer, withoutKubernetes } from '../deploy/api-server.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { startMappingProxy } from '../e2e/support/mapping-proxy.ts'
import { until } from '../e2e/support/wait.ts'
import { hasFailed, isActive, startRegistry } from './support/registry.ts'
import { servicesOf } from './support/services.ts'

const { client, newDesk, named, shown } = await startRegistry()
const desk = await newDesk()

const listen = async (t, address, answer) => {
  const server = createServer(answer)
  await once(server.listen(0, address), 'listening')
  t.after(() => server.close().closeAllConnections())
  return server.address().port
}

/** Installs the chart. Returns the arguments of its watcher, and a token of its account. */
const install = async (api, release, ...values) => {
  const args = ['install', release, join(repoRoot, 'deploy/helm/rollcall'), `--kubeconfig=${api.kubeconfig}`]
  const set = ['watcher.enabled=true', ...values].map((value) => `--set=${value}`)
  const { code, stderr } = await new Running(spawn('helm', [...args, ...set], { env: desk.environment })).ended
  assert.equal(code, 0, stderr)
  const { metadata, spec } = (await api.read(`/apis/apps/v1/namespaces/default/statefulsets/${release}-watcher`)).spec
    .template
  const { selector } = (await api.read(`/api/v1/namespaces/default/services/${release}`)).spec
  assert.notDeepEqual({ ...metadata.labels, ...selector }, metadata.labels, 'no request to the API reaches the watcher')
  const account = `/api/v1/namespaces/default/serviceaccounts/${spec.serviceAccountName}`
  const { token } = (await api.send('POST', `${account}/token`, { spec: {} })).status
  const [{ args: own, envFrom }] = spec.containers
  return { args: own.map((arg) => arg.replace('/data', desk.path(release))), envFrom, token }
}

const kubeconfig = (name, cluster, user) => {
  const contexts = [{ name, context: { cluster: name, user: name } }]
  const config = { 'current-context': name, contexts, clusters: [{ name, cluster }], users: [{ name, user }] }
  writeFileSync(desk.path(`${name}.yaml`), JSON.stringify(config))
  return { KUBECONFIG: desk.path(`${name}.yaml`) }
}

const stop = async (watcher) => {
  watcher.kill('SIGTERM')
  assert.equal((await watcher.ended).code, 0, watcher.stderr)
}

/** Forwards as `kubectl proxy` does. It can end all watches as their timeout would, and hold the next ones back. */
const proxyOf = async (t, api, token) => {
  const watches = new Map()
  const proxy = { held: undefined, expired: 0 }
  const port = await listen(t, '127.0.0.1', async ({ url }, response) => {
    await proxy.held
    const options = { ca: readFileSync(api.authority), headers: { authorization: `Bearer ${token}` } }
    const request = get(api.url + url, options, (answer) => {
      if (url.includes('watch=1')) watches.set(response, answer)
      answer.on('data', (chunk) => (proxy.expired += Number(/"type":"ERROR".*"code":410/.test(chunk))))
      answer.on('error', () => response.destroy()).pipe(response.writeHead(answer.statusCode))
    })
    request.on('error', () => response.destroy())
    response.on('close', () => watches.delete(response) && request.destroy())
  })
  const interrupt = async (meanwhile) => {
    for (const [response, answer] of watches) answer.unpipe(response) && response.end()
    proxy.held = meanwhile()
    await proxy.held
  }
  return Object.assign(proxy, { url: `http://127.0.0.1:${port}`, interrupt })
}

test('a watcher of Kubernetes', { skip: withoutKubernetes() }, (t) =>
  withApiServer(desk.home, async (api) => {
    const servers = await new ManyServers().start()
    t.after(() => servers.stop())
    const cluster = { server: api.url, 'certificate-authority': api.authority }
    const services = servicesOf(api)
    const url = `${servers.url}/web`
    const { args, token } = await install(api, 'all')
    writeFileSync(desk.path('token'), token)
    const asAccount = kubeconfig('account', cluster, { tokenFile: 'token' })
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'wiki' } })
    let watcher = desk.start(args, asAccount)

    await t.test('has a role that only reads', async () => {
      const { rules } = await api.read('/apis/rbac.authorization.k8s.io/v1/clusterroles/default-all-watcher')
      assert.deepEqual([...new Set(rules.flatMap(({ verbs }) => verbs))], ['list', 'watch'])
    })

    await t.test('lists a Service at its address, while any slice has a ready endpoint', async (t) => {
      const clusterIP = '127.88.0.9'
      const port = await listen(t, clusterIP, (request, response) =>
        response.writeHead(request.url === '/v1' ? 200 : 500).end(),
      )
      const ports = [
        { name: 'metrics', port: 9 },
        { name: 'api', port, targetPort: 8080 },
      ]
      await services.add('plain', {})
      await services.add('off', { 'rollcall.enable': 'false', 'rollcall.url': url })
      await services.add('shop', { 'rollcall.enable': 'true', 'rollcall.path': '/v1' }, { clusterIP, ports })
      await watcher.printed(/Service default\/shop: it has 2 TCP ports; add the annotation rollcall\.port/)
      await services.annotate('shop', { 'rollcall.port': 'api' })
      assert.equal((await shown('shop', isActive)).entity_url, `http://${clusterIP}:${port}/v1`)
      assert.deepEqual([await named('plain'), await named('off')], [[], []])

      await services.setEndpoints('shop', [{ ready: false }, { ready: true, serving: false }, { terminating: true }])
      assert.equal((await shown('shop', hasFailed)).health.check, 'the Service has no ready endpoint')
      await services.addSlice('shop', 'shop-2', [{ ready: false }, { ready: true }])
      await shown('shop', isActive)

      await services.annotate('shop', { 'rollcall.interval': 'often' })
      await watcher.printed(/Service default\/shop: interval is "often"/)
      await services.annotate('shop', { 'rollcall.interval': null, 'rollcall.path': '/broken' })
      assert.match((await shown('shop', hasFailed)).health.check, /answered 500/)
      assert.doesNotMatch(watcher.stdout, /deregistered/)
      await services.remove('shop')
      await watcher.printed(/deregistered shop/)
    })

    await t.test('names headless and external Services by DNS', async () => {
      const unchecked = { 'rollcall.protocol': 'http', 'rollcall.check': 'none' }
      await services.add('pods', unchecked, { clusterIP: 'None', ports: [{ port: 80, targetPort: 8080 }] })
      const spec = { type: 'ExternalName', externalName: 'far.example', ports: [{ port: 443 }] }
      await api.send('POST', '/api/v1/namespaces/default/services', {
        metadata: { name: 'far', annotations: unchecked },
        spec,
      })
      assert.equal((await shown('pods', isActive)).entity_url, 'http://pods.default.svc:8080')
      assert.equal((await shown('far', isActive)).entity_url, 'https://far.example:443')
    })

    await t.test('gives a headless Service the port of its pods', async () => {
      const unchecked = { 'rollcall.protocol': 'http', 'rollcall.check': 'none' }
      const at = (name, port, is = isActive) =>
        shown(name, (entity) => is(entity) && entity.entity_url === `http://${name}.default.svc:${port}`)
      const two = [
        { name: 'metrics', port: 9, targetPort: 'stats' },
        { name: 'api', port: 80, targetPort: 'web' },
      ]
      const ofPods = [
        { name: 'metrics', port: 9090 },
        { name: 'api', port: 8080 },
      ]
      const chosen = { 'by-name': 'api', 'by-number': '80', 'by-target': 'web', undeclared: '7000' }
      for (const [name, port] of Object.entries(chosen))
        await services.add(name, { ...unchecked, 'rollcall.port': port }, { clusterIP: 'None', ports: two }, ofPods)
      // Without a selector, the slices alone say where the pods listen.
      await services.add('manual', unchecked, { clusterIP: 'None', ports: [{ port: 80 }] }, [{ port: 8081 }])
      const ports = [{ port: 80, targetPort: 'web' }]
      await services.add('named', unchecked, { clusterIP: 'None', ports }, [{ port: 8080 }])
      for (const name of Object.keys(chosen)) await at(name, name === 'undeclared' ? 7000 : 8080)
      await at('manual', 8081)
      const { entity_id: id } = await at('named', 8080)

      await services.addSlice('named', 'named-2', [{}, {}], [{ port: 9000 }])
      await services.addSlice('named', 'named-3', Array(3).fill({ ready: false }), [{ port: 7000 }])
      assert.equal((await at('named', 9000)).entity_id, id)
      await watcher.printed(/named\): its pods listen on the ports 9000, 8080, and only the first is registered/)

      for (const slice of ['named-3', 'named', 'named-2']) await services.setEndpoints(slice, [])
      await at('named', 9000, hasFailed)
    })

    await t.test('with teams and callable namespaces in its values, takes the calls of tools', async (t) => {
      const nodes = new LocalCluster()
      t.after(() => nodes.clear())
      const node = await nodes.start('a', ['limits.reads_per_address_per_minute=1000000'])
      const tokens = [await (await nodes.team('payments'))(), await (await nodes.team('support'))()]
      for (const name of ['shop', 'desk']) {
        await api.send('POST', '/api/v1/namespaces', { metadata: { name } })
        const annotations = { 'rollcall.url': `${servers.url}/mcp/${name}`, 'rollcall.callable': 'true' }
        await servicesOf(api, name).add(`${name}-tools`, annotations)
      }
      const agent = await startAgent()
      t.after(agent.close)
      await servicesOf(api, 'shop').add('translator', { 'rollcall.url': agent.url, 'rollcall.callable': 'true' })
      const values = [
        'teams.payments={shop,billing}',
        'teams.support=desk',
        'callableIn={shop,billing}',
        'secret=tokens',
      ]
      const own = await install(api, 'teams', ...values.map((value) => `watcher.${value}`))
      assert.deepEqual([args.length, own.envFrom], [3, [{ secretRef: { name: 'tokens' } }]])
      const variables = { ROLLCALL_REGISTRY_URL: node.url, ROLLCALL_TOKEN: tokens.join() }
      const teams = desk.start(own.args, { ...asAccount, ...variables })
      const call = (name) => nodes.command(`call payments/${name} tide_0`, { ROLLCALL_TOKEN: tokens[1] })
      await teams.printed(/desk-tools\): callable has no effect: start the watcher with --callable-in desk/)
      await until(60_000, 'a call', async () => (await call('shop-tools')).code === 0)
      assert.match(
        (await nodes.command('audit log --calls', { ROLLCALL_TOKEN: await nodes.mint('--scope admin') })).stdout,
        /tide_0/,
      )
      const ask = () => nodes.command('call payments/translator hello', { ROLLCALL_TOKEN: tokens[1] })
      await until(60_000, 'a task', async () => (await ask()).stdout === 'Bonjour (hello)')
      assert.match(
        (await nodes.command('audit log --calls', { ROLLCALL_TOKEN: await nodes.mint('--scope admin') })).stdout,
        /translator/,
      )
      await stop(teams)
      await servicesOf(api, 'shop').remove('translator')
      for (const name of ['shop', 'desk']) await servicesOf(api, name).remove(`${name}-tools`)
    })

    await t.test(
      'keeps equal names of two namespaces apart, and entries with a mistake, after its restart',
      async () => {
        await services.add('web', { 'rollcall.url': url })
        await shown('web', isActive)
        await servicesOf(api, 'wiki').add('web', { 'rollcall.url': url })
        const { entity_id: id } = await shown('wiki-web', isActive)
        await stop(watcher)
        await services.remove('web')
        await services.annotate('pods', { 'rollcall.intervall': '1s' })
        watcher = desk.start(args, asAccount)
        await watcher.printed(/deregistered web/)
        assert.equal((await shown('wiki-web', isActive)).entity_id, id)
        assert.equal((await named('pods')).length, 1)
        await stop(watcher)
      },
    )

    await t.test('with a role in one namespace, lists only that, and says what it lacks for all', async () => {
      const own = await install(api, 'one', 'watcher.namespace=wiki')
      const program = 'console.log(JSON.stringify({ status: { token: process.env.TOKEN } }))'
      const exec = { command: process.execPath, args: ['-e', program], env: [{ name: 'TOKEN', value: own.token }] }
      const byProgram = kubeconfig('program', cluster, { exec })
      const { code, stderr } = await desk.run(['run', '--kubernetes'], byProgram)
      assert.equal(code, 4)
      assert.match(stderr, /403: services is forbidden.*give --kubernetes a namespace/)
      const one = desk.start(own.args, byProgram)
      await one.printed(/watches 1 instance of kubernetes at \S+\/namespaces\/wiki/)
      await stop(one)
    })

    await t.test('reaches a hosted API server through the proxy, and a private one directly', async (t) => {
      const proxy = await startMappingProxy({ 'api.test:6443': Number(new URL(api.url).port) }, '204 No Content')
      t.after(proxy.stop)
      const start = (name, server) =>
        desk.start(['run', '--kubernetes=wiki', '--key', desk.path(`${name}.json`)], {
          ...kubeconfig(name, { ...cluster, server, 'tls-server-name': 'kubernetes' }, { token }),
          HTTPS_PROXY: `http://ada:made-up-word@${proxy.address}`,
        })
      const near = start('near', api.url)
      await near.printed(/watches 1 instance/)
      await stop(near)
      assert.deepEqual(proxy.asked, [])
      const [hosted, lost] = [start('hosted', 'https://api.test:6443'), start('lost', 'https://lost.test')]
      await hosted.printed(/watches 1 instance/)
      await servicesOf(api, 'wiki').add('late', { 'rollcall.url': url })
      await hosted.printed(/registered late/)
      await lost.printed(/cannot watch .* status 502 \(through the proxy http:\/\/127\S+ of HTTPS_PROXY\)/)
      assert.doesNotMatch(lost.stderr, /made-up/)
      await Promise.all([hosted, lost].map(stop))
    })

    await t.test(
      'lists 500 Services, and removes none after an expired watch or a restart of the server',
      async (t) => {
        const add = (at) => {
          const path = ['mcp', 'a2a', 'web'][at % 3]
          const annotations = { 'rollcall.url': `${servers.url}/${path}/${at}`, 'rollcall.labels.size': 'many' }
          // The server fails one of some thousand allocations of an address.
          return services.add(`many-${at}`, annotations, { clusterIP: 'None' })
        }
        for (let at = 0; at < 500; at += 20) await Promise.all(Array.from({ length: 20 }, (_, step) => add(at + step)))
        const counted = (count) =>
          until(
            120_000,
            `${count} are active`,
            async () => (await client.search({ labels: ['size:many'], limit: 1 })).total_found === count,
          )
        const proxy = await proxyOf(t, api, token)
        watcher = desk.start(args, kubeconfig('proxy', { server: proxy.url }, {}))
        const { tookMs } = await counted(500)

        await proxy.interrupt(async () => {
          await add(500)
          await services.remove('many-0')
          await add(501)
          await api.compact()
        })
        await watcher.printed(/deregistered many-0 /)
        await counted(501)
        assert.ok(proxy.expired > 0, 'the server has answered 410')

        await api.restart(() => watcher.printed(/cannot watch .*; all entries stay/))
        await add(502)
        await counted(502)
        assert.deepEqual(watcher.stdout.match(/deregistered \S+/g), ['deregistered many-0'])
        const peak = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${watcher.child.pid}/status`, 'utf8'))[1]
        t.diagnostic(
          `500 Services were active after ${(tookMs / 1_000).toFixed(1)} s; at most ${(peak * 1_024e-6).toFixed(0)} MB`,
        )
      },
    )
  }),
)
