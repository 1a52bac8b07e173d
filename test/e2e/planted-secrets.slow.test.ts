/**
 * Plants a distinct secret in each place where a user can put one, lets real processes run and fail, and searches all that they say and
 * keep. login-secrets.slow.test.ts does the same for the accounts that people connect.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { DEFAULT_ACCESS } from '@rollcall/testkit'
import { WebSocket } from 'ws'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND, plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { ask } from '../access/ask.ts'
import { mockEngine } from '../watcher/support/mock-engine.ts'
import { outputOf } from './support/login-recipes.ts'
import { Cluster } from './support/node-process.ts'
import { startTattler } from './support/tattler.ts'
import { until } from './support/wait.ts'
import { ZyndAgent } from './support/zynd-agent.ts'

/** By place. */
const secrets = new Map()
const plant = (place, value = `planted7${place.replaceAll(' ', '')}4x`) => secrets.set(place, value).get(place)
/** All that was said and kept, by where it was found. */
const found = new Map()
const note = (where, text) => found.set(where, (found.get(where) ?? new Set()).add(text))
const leaksIn = (text) => [...secrets].filter(([, value]) => text.includes(value))

const settingsFor = (host) => [
  ...DEFAULT_ACCESS,
  'log.level=debug',
  'log.calls=true',
  'limits.reads_per_address_per_minute=0',
  'alerts.down_after_seconds=1',
  'cards.allow_private_addresses=true',
  `alerts.webhook_url=http://${host}/hook/${plant('webhook path')}`,
  `alerts.webhook_secret=whsec_${plant('webhook secret', btoa('planted secret of the one webhook'))}`,
  `alerts.receivers=${JSON.stringify([
    {
      url: `http://${host}/hook?key=${plant('receiver query')}`,
      secret: `whsec_${plant('receiver secret', btoa('planted secret of a further receiver'))}`,
    },
  ])}`,
  `links.registries=${JSON.stringify([{ name: 'partner', url: `http://${host}/link`, token: plant('link token') }])}`,
]

const servicesAt = (host) => {
  const says = 'console.error(process.argv, process.env); process.exit(1)'
  plant('encoded password', btoa(`ada:${plant('password')}`))
  return [
    { name: 'password', url: `http://ada:${secrets.get('password')}@${host}/mcp` },
    { name: 'query', url: `http://${host}/mcp?api_key=${plant('query')}` },
    { name: 'path', url: `http://${host}/${plant('path')}/mcp` },
    { name: 'variable', url: `http://${host}/v1/\${WORD}/mcp` },
    { name: 'connect', connect: `http://${host}/mcp?k=${plant('connect')}` },
    {
      name: 'header',
      url: `http://${host}/mcp`,
      headers: { Authorization: `Bearer \${LOGIN}`, 'X-Access': plant('header') },
    },
    { name: 'agent', callable: true, url: `http://${host}/agent/${plant('agent path')}?key=${plant('agent query')}` },
    {
      name: 'check',
      url: `http://${host}/mcp`,
      check: `http://bob:${plant('check password')}@${host}/up?key=${plant('check')}`,
    },
    { name: 'fields', url: `http://${host}/mcp`, labels: { docs: `http://${host}/?token=${plant('label')}` } },
    { name: 'local', ...BY_HAND, env: { TELLS_ENV: 'yes', INSTRUCTIONS: `\${OWN}` } },
    { name: 'crashing', command: process.execPath, args: ['-e', says, plant('argument')], env: { KEY: plant('env') } },
  ]
}

/** Asks each GET route that the node declares, for each subject that fits it. */
const readAllRoutes = async (node, token, subjects) => {
  const headers = { authorization: `Bearer ${token}` }
  const { paths } = JSON.parse((await ask(`${node.url}/openapi.json`, { headers })).text)
  const answered = new Set()
  for (const [pattern, { get }] of Object.entries(paths)) {
    const asked = (get?.parameters ?? []).filter((one) => one.in === 'query').map(({ name }) => name)
    const urls = (get === undefined ? [] : subjects).map(({ id, name, developer }) => {
      const path = pattern
        .replace('developers/{id}', `developers/${developer}`)
        .replace(/\{(?:handle|team)\}/, 'payments')
        .replace(/\{(?:name|service)\}/, name)
        .replace('{state}', 'any')
        .replace(/\{\w+\}/g, id)
      const values = { service: `payments/${name}`, id: `payments/${name}:fail`, status: 'any', enrich: 'true' }
      return [path, `${path}?${new URLSearchParams(Object.entries(values).filter(([key]) => asked.includes(key)))}`]
    })
    for (const url of new Set(urls.flat().map((one) => one.replace(/\?$/, '')))) {
      const { status, text, headers: sent } = await ask(node.url + url, { headers })
      note(`GET ${pattern}`, text + JSON.stringify(sent))
      if (status === 200) answered.add(pattern)
    }
    // The helper keeps only the latest lines.
    for (const line of node.log) note('the log of a node', line)
  }
  assert.ok(answered.size > 50, `only ${[...answered]} answered`)
}

const listen = async (t, node, token) => {
  const headers = { authorization: `Bearer ${token}` }
  const socket = new WebSocket(`${node.url.replace('http', 'ws')}/v1/ws/activity`, { headers })
  socket.on('message', (data) => note('the activity socket', String(data))).on('error', () => undefined)
  t.after(() => socket.terminate())
  const { body } = await fetch(`${node.url}/v1/events`, { headers })
  const write = (piece) => void note('the event stream', piece)
  void Promise.allSettled([body.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write }))])
}

test('no secret is in an answer, an event, a log, a metric, a backup, or the environment of another server', (t) =>
  atBuiltDesk(async (desk) => {
    const [server, receiver, engine] = [
      await startTattler(),
      await startTattler(),
      await mockEngine(desk.path('engine.sock')),
    ]
    const { host } = server
    const cluster = await Cluster.start(1, settingsFor(receiver.host))
    t.after(() => Promise.all([cluster.stop(), server.close(), receiver.close(), engine.close()]))
    const [full, edge] = [cluster.node(0), await cluster.add({ settings: ['node.mode=edge'] })]
    await edge.ready()
    const byKey = (...words) =>
      outputOf(desk, full, [...words, '--set', `mesh.cluster_key_file=${cluster.keyFile}`, '-q'])
    const mint = async (place, scope) => plant(place, await byKey('token', 'mint', '--cluster', '--scope', scope))
    await until(30_000, 'the team', () => byKey('team', 'create', 'payments').then(() => true))
    const team = await byKey('team', 'token', 'payments')
    plant('team token', team.split('.')[0])
    plant('team key', team.split('.').at(-1))
    plant('cluster key', readFileSync(cluster.keyFile, 'base64'))
    const [admin, inUrl] = [await mint('admin token', 'admin'), await mint('token in a URL', 'search,register')]
    const ofService = plant('service secret', await outputOf(desk, full, ['service', 'create', 'checkout', '-q'], team))
    for (const { name, dataDir } of cluster.nodes)
      plant(`token of ${name}`, JSON.parse(readFileSync(join(dataDir, 'node-token.json'), 'utf8')).token)
    for (const node of cluster.nodes)
      await until(30_000, 'the token', () => outputOf(desk, node, ['ls'], admin).then(() => true))
    await listen(t, full, admin)

    const services = servicesAt(host)
    const defaults = { callable: true, interval: '1s', refresh: '3s', start_period: '1s' }
    writeFileSync(desk.path('services.json'), JSON.stringify({ defaults, services }))
    writeFileSync(desk.path('team.token'), team, { mode: 0o600 })
    writeFileSync(desk.path('logins.key'), plant('key of the logins', 'planted'.repeat(6)))
    const labels = {
      'rollcall.url': `http://${host}/mcp?key=${plant('container url')}`,
      'rollcall.headers.X-Access': `\${CHECK_KEY}`,
      'rollcall.interval': '1s',
      'other.password': plant('foreign label'),
    }
    engine.run({ container: labels, mistaken: { 'rollcall.url': `http://ada:${plant('invalid url')}/@${host}` } })
    Object.assign(desk.environment, {
      ROLLCALL_REGISTRY_URL: full.url,
      ROLLCALL_TOKEN_FILE: desk.path('team.token'),
      DOCKER_HOST: engine.host,
      WORD: plant('variable', 'plantedplainword'),
      LOGIN: plant('login'),
      OWN: plant('own variable'),
      CHECK_KEY: plant('container header'),
      CLOUD_KEY: plant('unused variable'),
    })
    const fleet = ['--file', desk.path('services.json'), '--start', '--docker', '--logins-key', desk.path('logins.key')]
    const single = ['--url', `http://${host}/s/${plant('option path')}/mcp?k=${plant('option query')}`, '--callable']
    const watchers = [
      desk.start(['run', ...fleet]),
      desk.start(['run', '--name', 'single', ...single, '--header', `X-Access: ${plant('option header')}`, '--json']),
      desk.start(['run', '--url', `http://${host}/mcp?api_key=${plant('instance query')}`], {
        ROLLCALL_SERVICE: ofService,
      }),
    ]
    for (const words of [['register', '--name', 'by-hand'], ['update']]) {
      const url = `http://${host}/mcp?api_key=${plant(words[0])}`
      note('the output of a command', JSON.stringify(await desk.call([...words, '--url', url])))
    }
    for (const node of cluster.nodes) {
      const [agent, url] = [new ZyndAgent(`zynd-${node.name}`), `${node.url}/t/${inUrl}`]
      assert.equal((await agent.register(url, { entity_url: `http://${host}/agent` })).status, 201)
      ;(await agent.connect(url)).close()
      for (const path of ['/v1/none', '/v1/services', `/v1/entities/${agent.id}`])
        note('an answer to Zynd', (await ask(url + path)).text)
    }

    const [caller, reader] = [accountAt(edge.url, team), accountAt(full.url, admin)]
    const states = async () =>
      Object.fromEntries((await reader.ask('GET', '/v1/services?limit=100')).services.map((one) => [one.name, one]))
    const callable = [...services.map(({ name }) => name).filter((name) => !/crashing|local/.test(name)), 'single']
    await until(60_000, 'all services', async () => {
      const all = await states()
      const wanted = { container: 'healthy', checkout: 'healthy', crashing: 'down' }
      for (const name of [...callable, 'local'])
        assert.ok(all[name]?.calls?.callable, JSON.stringify(all[name] ?? name))
      for (const [name, state] of Object.entries(wanted)) assert.equal(all[name]?.state, state, name)
      return true
    })
    const environment = await caller.call('local:env')
    assert.match(environment, /INSTRUCTIONS\W+…/)
    assert.deepEqual(leaksIn(environment), [])
    const callAll = async () => {
      for (const name of callable) {
        const call = { id: `payments/${name}:fail`, arguments: { message: plant('argument of a call') } }
        note('the answer to a call', JSON.stringify(await caller.ask('POST', '/v1/calls', call)))
        note('a diagnosis', JSON.stringify(await caller.ask('POST', '/v1/calls/diagnosis', { service: name })))
        const editor = plainClient(`${edge.url}/mcp/payments/${name}`, team)
        const answers = [
          await editor.begin(),
          await editor.send({ id: 2, method: 'tools/list' }),
          await editor.call('fail'),
        ]
        note('the answer to an editor', JSON.stringify(answers))
      }
    }
    await callAll()
    for (const { name, url } of cluster.nodes) {
      const [own, query] = [accountAt(url, secrets.get(`token of ${name}`)), plant('search')]
      await own.ask('POST', '/v1/search', { query, federated: true })
      for (const path of ['/v1/search', '/v1/tools']) await own.ask('GET', `${path}?q=${query}`)
      await plainClient(`${url}/mcp`, team).call('find_tools', { query })
    }
    const { entities } = await reader.ask('GET', '/v1/entities?limit=100')
    const subjects = entities.map(({ entity_id: id, name, developer_id: developer }) => ({ id, name, developer }))
    await readAllRoutes(edge, admin, subjects)

    const causeOf = async (name) => JSON.stringify((await states())[name])
    for (const [fault, sign] of [
      ['error', /"cause":"[^"]*you sent/],
      ['redirect', /redirects more/],
      ['death', /ECONNREFUSED/],
    ]) {
      server.fault = fault
      if (fault === 'death') server.close()
      await callAll()
      await until(60_000, fault, async () => sign.test(await causeOf('path')))
      note('the list of services', JSON.stringify(await states()))
    }
    await until(60_000, 'an alert', async () => /service\.down/.test([...receiver.heard].join()))
    await readAllRoutes(full, admin, subjects)
    for (const words of ['alerts list', 'links', 'status', 'audit log --calls', 'info path', 'token list --cluster'])
      note('the output of a command', JSON.stringify(await desk.call(words.split(' '), { ROLLCALL_TOKEN: admin })))

    for (const watcher of watchers) watcher.kill('SIGTERM')
    for (const { ended } of watchers) note('the output of a watcher', JSON.stringify(await ended))
    for (const node of cluster.nodes) {
      await node.kill('SIGTERM')
      for (const line of node.log) note('the log of a node', line)
      const files = readdirSync(node.dataDir, { recursive: true }).filter((file) => file !== 'node-token.json')
      for (const path of files.map((file) => join(node.dataDir, file)))
        if (statSync(path).isFile()) note('the data of a node', readFileSync(path, 'latin1'))
    }
    // A receiver gets its own URL, and a link the searches that name it.
    for (const text of receiver.heard) if (text.includes('/hook')) note('an alert', text.slice(text.indexOf('{')))

    const heard = [...server.heard, ...receiver.heard].join('\n')
    const sent = /password|query|path|connect|header|login$|^variable|^check|link token|container url|argument of/
    for (const [place, value] of secrets)
      if (sent.test(place)) assert.ok(heard.includes(value), `the server has not got the ${place}`)
    const SIGNS = {
      'GET /v1/admin/backup': /you sent/,
      'GET /metrics': /rollcall_/,
      'the activity socket': /search/,
      'the event stream': /ECONNREFUSED|check_failed/,
      'the log of a node': /"level":"?(?:debug|20)/,
      'the output of a watcher': /\[crashing\].*KEY/,
      'the answer to a call': /you sent/,
      'the answer to an editor': /you sent/,
    }
    const textAt = (where) => [...(found.get(where) ?? [])].join('\n')
    for (const [where, sign] of Object.entries(SIGNS))
      assert.ok(sign.test(textAt(where)), `nothing was searched in ${where}`)
    const leaks = [...found.keys()].flatMap((where) => {
      const text = textAt(where)
      const around = (value) => text.slice(Math.max(0, text.indexOf(value) - 120), text.indexOf(value) + value.length)
      return leaksIn(text).map(([place, value]) => `the ${place} is in ${where}: ${around(value)}`)
    })
    assert.deepEqual(leaks, [])
  }))
