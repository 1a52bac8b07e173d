/**
 * Which credential each kind of command sends, and to whom. The user has named one node. That node announces a second one, and knows
 * an agent with an address of its own. A token must reach neither of those.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { generateSeed, pointToNodeToken, saveNodeToken } from '@rollcall/identity/node'
import { OPERATOR_PROOF_HEADER } from '@rollcall/protocol'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { selfSigned } from '../e2e/support/self-signed.ts'
import { until } from '../e2e/support/wait.ts'

/**
 * A cell has the credential that the named node gets. After `>` comes the one that the second node, the agent or the relay gets.
 * `-` is a request without any, `stops` means that no request is sent, and `key` is a proof of the cluster key.
 */
const TABLE = `
has                      read          admin     rule      backup    register  teams      tokens        policy    verify               direct        relayed              connect   watcher   bridge
nothing                  - > -         stops     stops     stops     -         -          stops         stops     - > -                - > -         - > -                -         -         -
option                   option > -    option    option    option    option    option     option        option    option > option      option > -    option > option      option    option    option
variable                 variable > -  variable  variable  variable  variable  variable   variable      variable  variable > variable  variable > -  variable > variable  variable  variable  variable
file                     file > -      file      file      file      file      file       file          file      file > file          file > -      file > file          file      file      file
url                      url > -       url       url       url       url       url        url           url       url > url            url > -       url > url            url       url       url
admin                    - > -         admin     admin     admin     admin     -          admin         admin     - > -                - > -         - > -                -         admin     -
login                    login > -     login     login     login     login     login      login         login     login > -            login > -     login > login        login     login     login
node                     node > -      stops     stops     stops     node      node       stops         stops     node > -             node > -      node > -             node      node      node
init                     init > -      init      init      init      init      init       init          init      init > -             init > -      init > init          -         -         -
key                      - > -         stops     stops     stops     -         key        key           key       - > -                - > -         - > -                -         -         -
option, variable, admin  option > -    option    option    option    option    option     option        option    option > option      option > -    option > option      option    option    option
variable, file           variable > -  variable  variable  variable  variable  variable   variable      variable  variable > variable  variable > -  variable > variable  variable  variable  variable
variable, admin          variable > -  admin     admin     admin     admin     variable   admin         admin     variable > variable  variable > -  variable > variable  variable  admin     variable
variable, login          variable > -  variable  variable  variable  variable  variable   variable      variable  variable > variable  variable > -  variable > variable  variable  variable  variable
empty-option, login      - > -         stops     stops     stops     -         -          stops         stops     - > -                - > -         - > -                -         -         -
admin, login             login > -     admin     admin     admin     admin     login      admin         admin     login > -            login > -     login > login        login     admin     login
variable, node           variable > -  variable  variable  variable  variable  variable   variable      variable  variable > variable  variable > -  variable > variable  variable  variable  variable
login, node              login > -     login     login     login     login     login      login         login     login > -            login > -     login > login        login     login     login
variable, init           variable > -  variable  variable  variable  variable  variable   variable      variable  variable > variable  variable > -  variable > variable  variable  variable  variable
login, init              login > -     login     login     login     login     login      login         login     login > -            login > -     login > login        login     login     login
admin, init              init > -      admin     admin     admin     admin     init       admin         admin     init > -             init > -      init > init          -         admin     -
node, init               init > -      init      init      init      init      init       init          init      init > -             init > -      init > init          node      node      node
key, variable            variable > -  variable  variable  variable  variable  variable   key&variable  variable  variable > variable  variable > -  variable > variable  variable  variable  variable
key, login               login > -     login     login     login     login     key&login  key&login     login     login > -            login > -     login > login        login     login     login
key, node                node > -      stops     stops     stops     node      key        key           key       node > -             node > -      node > -             node      node      node
`

const DIRECT = `zns:${'d'.repeat(32)}`
const RELAYED = `zns:${'e'.repeat(32)}`
const NODE_ID = `12D3KooW${'A'.repeat(44)}`
const folder = mkdtempSync(join(tmpdir(), 'rollcall-credentials-'))
after(() => rmSync(folder, { recursive: true }))
const certificate = selfSigned(folder)
setDefaultCACertificates([...getCACertificates('default'), certificate.cert])

/** Starts a server that notes the credential of each request, and refuses all that `answers` lacks. */
const recorder = async (t, answers = () => ({})) => {
  const got = []
  const server = createServer(certificate, ({ method, url, headers }, response) => {
    const token = (headers['rollcall-authorization'] ?? headers.authorization)?.replace(/^Bearer (rcc_)?/, '')
    const credential = [headers[OPERATOR_PROOF_HEADER] && 'key', token].filter(Boolean).join('&') || '-'
    got.push({ method, credential })
    const answer = answers()[decodeURIComponent(url.replace(/\?.*/, ''))]
    const [status, error] = url.startsWith('/v1/entities/') ? [404, 'entity_not_found'] : [403, 'forbidden']
    response.writeHead(answer ? 200 : status, { 'content-type': 'application/json' })
    response.end(JSON.stringify(answer ?? { error, message: 'refused' }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const { port } = server.address()
  return { got, port, url: `https://127.0.0.1:${port}` }
}

const write = (path, content) => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content.constructor === Object ? JSON.stringify(content) : content, { mode: 0o600 })
  return path
}

/** What a user can have. Each returns the options and variables that go with it. The text of a token says where it is from. */
const BELONGINGS = {
  nothing: () => undefined,
  option: () => ({ args: ['--token', 'option'] }),
  'empty-option': () => ({ args: ['--token', ''] }),
  variable: () => ({ env: { ROLLCALL_TOKEN: 'variable' } }),
  file: (desk) => ({ env: { ROLLCALL_TOKEN_FILE: write(desk.path('token'), 'file\n') } }),
  url: (_, { url }) => ({ env: { ROLLCALL_REGISTRY_URL: `${url}/t/rcc_url` } }),
  admin: () => ({ env: { ROLLCALL_ADMIN_TOKEN: 'admin' } }),
  login: (desk, { url }) => {
    const person = { issuer: url, clientId: 'a', tokenKind: 'access', name: 'ada', subject: 'ada' }
    const login = { ...person, token: 'login', registries: [url], renewAtMs: 2 ** 50, expiresAtMs: 2 ** 50 }
    write(desk.path('.rollcall/logins.json'), { logins: [login] })
  },
  node: (desk, { url }) => {
    mkdirSync(desk.path('data'))
    saveNodeToken(desk.path('data'), { token: 'node', origins: [url] })
    pointToNodeToken(desk.home, desk.path('data'), [url])
  },
  init: (desk, { url, port }) => {
    const machines = [{ name: 'a', host: '127.0.0.1', port, node_id: NODE_ID, invitation: '' }]
    write(desk.path('prod/machines.json'), { format: 1, tls: 'own', machines })
    write(desk.path('prod/admin.token'), 'init\n')
    write(desk.path('.rollcall/contexts.json'), { contexts: { prod: { urls: [url], folder: desk.path('prod') } } })
  },
  key: (desk) => ({ env: { ROLLCALL_MESH_CLUSTER_KEY_FILE: write(desk.path('cluster.key'), generateSeed()) } }),
}

const PING = `${JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'ping' })}\n`
const GREETING = PING.replace('"ping"', '"initialize","params":{"protocolVersion":"2025-11-25","capabilities":{}}')

/** One command of each kind. `VERIFIED` stands for the second node, which the user then names for this command only. */
const KINDS = {
  read: 'search weather --all-nodes',
  admin: 'node drain',
  rule: 'service disable shop/till',
  backup: 'backup --online FILE',
  register: 'register --name weather --url https://weather.example',
  teams: 'team list',
  tokens: 'token list --cluster',
  policy: 'cluster export',
  verify: 'audit verify --node VERIFIED',
  direct: `call ${DIRECT} /path`,
  relayed: `call ${RELAYED} /path`,
  connect: 'connect cursor --tools shop/till',
  watcher: 'run --file SERVICES',
  bridge: 'mcp',
}

const isWrite = ({ method }) => method !== 'GET'

const runKind = async (desk, kind, args, env, node) => {
  if (kind === 'bridge') return desk.start(args, env, Buffer.from(GREETING)).ended
  if (kind !== 'watcher') return desk.call(args, env)
  const watcher = desk.start(args, env)
  await until(60_000, 'the registration of the watcher', async () => node.got.some(isWrite) || watcher.hasEnded)
  watcher.kill('SIGKILL')
  return watcher.ended
}

const [[, ...kinds], ...rows] = TABLE.trim()
  .split('\n')
  .map((line) => line.split(/ {2,}/))

for (const [has, ...expected] of rows)
  test(`a user who has ${has} sends each credential only where it belongs`, (t) =>
    atBuiltDesk(async (desk) => {
      const other = await recorder(t)
      const node = await recorder(t, () => {
        const nodes = [node, other].map(({ url }, at) => ({ node_id: `${at}`, name: `${at}`, url, self: at === 0 }))
        const agent = (id, more) => ({ entity_id: id, name: 'a', status: 'active', entity_url: other.url, ...more })
        return {
          '/v1/cluster': { nodes },
          [`/v1/entities/${DIRECT}`]: agent(DIRECT),
          [`/v1/entities/${RELAYED}`]: agent(RELAYED, { relay_url: `${relay.url}/${RELAYED}` }),
        }
      })
      const relay = await recorder(t)
      const given = has.split(', ').map((one) => BELONGINGS[one](desk, node))
      const base = { ROLLCALL_REGISTRY_URL: node.url, NODE_EXTRA_CA_CERTS: certificate.certFile }
      const env = Object.assign(base, ...given.map((one) => one?.env))
      const places = {
        VERIFIED: other.url,
        FILE: desk.path('backup'),
        SERVICES: write(desk.path('services.json'), { services: [] }),
      }
      const actual = []
      for (const kind of kinds) {
        const words = KINDS[kind].split(' ').map((word) => places[word] ?? word)
        for (const { got } of [node, other, relay]) got.length = 0
        await runKind(desk, kind, [...words, ...given.flatMap((one) => one?.args ?? [])], env, node)
        // How many reads a watcher has sent until it is stopped is a matter of chance.
        const counted = (got) => (kind === 'watcher' ? got.filter(isWrite) : got)
        const sentTo = ({ got }) => [...new Set(counted(got).map(({ credential }) => credential))].sort().join('/')
        const elsewhere = [other, relay].map(sentTo).filter(Boolean)
        actual.push([sentTo(node) || 'stops', ...elsewhere].join(' > '))
      }
      const byKind = (cells) => Object.fromEntries(kinds.map((kind, at) => [kind, cells[at]]))
      assert.deepEqual(byKind(actual), byKind(expected))
    }))
