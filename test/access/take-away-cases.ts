/** Each command that takes access away, with something of its own to take, and a way to see at a node whether it is gone. */
import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { RollcallClient } from '@rollcall/client'
import { clusterTokenId as idOf } from '../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { eventually, operatorOf, statusAt } from './policy-support.ts'

const NO_TOKEN = '0'.repeat(12)
const NO_NODE = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'

/**
 * Returns functions by name. Each gets a name that was not used before, and resolves with the `line` of the command, that line with a
 * `typo`, the `token` to send unless it takes the cluster key, and `isMade`.
 */
export const casesAt = async (cluster, issuer, settings) => {
  const [first] = cluster.nodes
  const { done, applied } = operatorOf(cluster.keyFile, () => first)
  const base = `${settings}[teams.payments]\n[teams.support]\n`
  await applied(base)
  const mint = (scope) => done(`token mint --cluster --scope ${scope} -q`)
  const [admin, payments] = [await mint('admin'), await done('team token payments -q')]
  const read = async (path, token = admin) => new RollcallClient({ registries: [first.url], token }).read(path)
  const isRefused = (token) => async () => (await statusAt(first, '/v1/cluster/tokens', token)) === 401
  const isGone = (path) => async () => (await statusAt(first, path, admin)) === 404
  const rulesOf = async (name) => (await read(`/v1/rules?service=payments/${name}`)).services[0].rules
  const create = (name) => done(`service create ${name} -q`, { token: payments })

  const revoke = (token) => async () => {
    const leaked = await mint('search')
    return { line: `token revoke ${idOf(leaked)}`, typo: `token revoke ${NO_TOKEN}`, token, isMade: isRefused(leaked) }
  }
  const ofAgent = (verb) => async (name) => {
    const agent = new ZyndAgent(name)
    await agent.register(first.url)
    const typo = `${verb} ${new ZyndAgent(`no ${name}`).id}`
    return { line: `${verb} ${agent.id}`, typo, isMade: isGone(`/v1/entities/${agent.id}`) }
  }
  const ofService =
    (lineOf, isMade, { token = admin, before } = {}) =>
    async (name) => {
      await create(name)
      if (before) await done(before(`payments/${name}`), { token })
      return { line: lineOf(`payments/${name}`), typo: lineOf(`payments/${name}x`), token, isMade: () => isMade(name) }
    }
  const hasRule = (kind) => async (name) => (await rulesOf(name)).some((rule) => rule.kind === kind)
  const lacksRule = (kind) => async (name) => !(await hasRule(kind)(name))
  const watcher = new ZyndAgent('watcher').id
  const logIn = async () => {
    const post = async (path, form) =>
      (await fetch(issuer.url + path, { method: 'POST', body: new URLSearchParams(form) })).json()
    return (await post('/token', await post('/device', { code_challenge: hash('sha256', '', 'base64url') })))
      .access_token
  }

  return {
    'token revoke, with the key': revoke(undefined),
    'token revoke, as an admin': revoke(admin),
    'token revoke --remove-instances, as an admin': async (name) => {
      const leaver = await mint('register')
      const agent = new ZyndAgent(name)
      await new RollcallClient({ registries: [first.url], signer: agent.signer, token: leaver }).register({
        name,
        entity_url: 'http://127.0.0.9',
      })
      return {
        line: `token revoke ${idOf(leaver)} --remove-instances`,
        typo: `token revoke ${NO_TOKEN} --remove-instances`,
        token: admin,
        isMade: isRefused(leaver),
        isComplete: async () => (await read(`/v1/entities/${agent.id}`)).inactive_reason === 'revoked',
      }
    },
    'token revoke ISSUER#SUB': async (name) => {
      // A login that begins in the second of an earlier end is refused too.
      const login = await eventually('a login', async () => {
        const token = await logIn()
        return !(await isRefused(token)()) && token
      })
      await done(`service disable payments/${name} --no-strict`, { token: login })
      const { sub } = JSON.parse(Buffer.from(login.split('.')[1], 'base64url'))
      const line = `token revoke ${issuer.url}#${sub}`
      return { line, typo: `${line}x`, token: admin, isMade: isRefused(login) }
    },
    'token replace --overlap 0': async () => {
      const leaked = await mint('search')
      const lineOf = (id) => `token replace ${id} --overlap 0 -q`
      return { line: lineOf(idOf(leaked)), typo: lineOf(NO_TOKEN), isMade: isRefused(leaked), printsToken: true }
    },
    ban: ofAgent('ban'),
    remove: ofAgent('remove'),
    'team remove': async (name) => {
      await done(`team create ${name}`)
      const member = await done(`team token ${name} -q`)
      const isComplete = async () => !(await read('/v1/teams')).teams.some((team) => team.name === name)
      return { line: `team remove ${name}`, typo: `team remove ${name}x`, isMade: isRefused(member), isComplete }
    },
    'cluster remove': async () => {
      // An edge node does not count toward a majority.
      const edge = await cluster.add({ settings: ['node.mode=edge'], join: [first.mesh] })
      const isListed = async () =>
        (await read('/v1/cluster')).nodes.some(({ name, mode }) => name === edge.name && mode === 'edge')
      await eventually('the edge node', async () => {
        const views = await Promise.all(
          cluster.nodes.slice(0, 3).map(async ({ url }) => (await fetch(`${url}/v1/cluster`)).json()),
        )
        return views.every(({ nodes }) => nodes.some(({ name }) => name === edge.name))
      })
      await edge.kill()
      return {
        line: `cluster remove ${edge.name}`,
        typo: `cluster remove ${NO_NODE}`,
        isMade: async () => !(await isListed()),
      }
    },
    'cluster apply': async (name) => {
      const file = join(dirname(cluster.keyFile), `${name}.toml`)
      const allow = `${base}[services."payments/${name}".allow]\npayments = ["*"]\n`
      writeFileSync(file, `${allow}support = ["*"]\n`)
      await done(`cluster apply ${file} --yes`)
      writeFileSync(file, allow)
      writeFileSync(`${file}.typo`, `${allow}suport = []\n`)
      const isMade = async () => !(await rulesOf(name)).some(({ team }) => team === 'support')
      return { line: `cluster apply ${file}`, typo: `cluster apply ${file}.typo`, isMade }
    },
    'service disable': ofService((service) => `service disable ${service}`, hasRule('disable')),
    'service allow': ofService((service) => `service allow ${service} support`, hasRule('allow')),
    'service allow --remove': ofService((service) => `service allow ${service} support --remove`, lacksRule('allow'), {
      before: (service) => `service allow ${service} support`,
    }),
    'service watchers': ofService((service) => `service watchers ${service} ${watcher}`, hasRule('watcher')),
    'service approval on': async () => {
      await done('service approval off', { token: admin })
      const isMade = async () => (await read('/v1/approvals')).required
      return { line: 'service approval on', typo: 'service approval onn', token: admin, isMade }
    },
    'service rotate --overlap 0': ofService(
      (service) => `service rotate ${service} --overlap 0`,
      async (name) => (await read(`/v1/services/payments/${name}`)).revoked_keys?.length > 0,
      { token: payments },
    ),
    'service remove': ofService(
      (service) => `service remove ${service}`,
      (name) => isGone(`/v1/services/payments/${name}`)(),
      { token: payments },
    ),
  }
}
