/** The start of docs/production.md, as it is printed, and the loss of each machine. */
import assert from 'node:assert/strict'
import { appendFileSync, copyFileSync, globSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { until } from '../view.ts'
import { blocksOf } from './site.ts'

export const THREE = ['m1', 'm2', 'm3']
export const PATIENCE_MS = 120_000
const OUTAGE_MS_MAX = 10_000

/** Calls a tool at one machine with the team's token. */
export const callAt = ({ site, admin, team }, machine, tool = 'get_balance', token = team.env.ROLLCALL_TOKEN) =>
  site.ask(machine, '/v1/calls', {
    ca: readFileSync(admin.path('prod/ca.pem')),
    token,
    body: { id: `payments/ledger:${tool}` },
  })

export const callsPass = (world, machines, withinMs = PATIENCE_MS) =>
  until(withinMs, async () => {
    const answers = await Promise.all(machines.map((machine) => callAt(world, machine)))
    return answers.every(({ status, text }) => status === 200 && text.includes('done')) || JSON.stringify(answers)
  })

/** Starts the entry that `connect --write` has made, as the editor would. */
const callAsEditor = async ({ team }) => {
  const { command, args } = JSON.parse(readFileSync(team.path('.claude.json'), 'utf8')).mcpServers.rollcall
  const env = { HOME: team.home, PATH: team.env.PATH }
  const editor = new Client({ name: 'editor', version: '1' })
  await editor.connect(new StdioClientTransport({ command: 'with-hosts', args: [command, ...args], env }))
  return editor
    .callTool({ name: 'call_tool', arguments: { id: 'payments/ledger:get_balance' } })
    .finally(() => editor.close())
}

const withoutMachine = async (world, gone, how) => {
  const { site, admin } = world
  const others = THREE.filter((name) => name !== gone)
  const startedMs = performance.now()
  await site.docker(how, await site.containerOf(gone))
  await callsPass(world, others, OUTAGE_MS_MAX)
  const tookMs = performance.now() - startedMs
  assert.ok(tookMs < OUTAGE_MS_MAX, `calls failed for ${tookMs} ms without ${gone}`)
  await admin.shell('rollcall service disable payments/ledger:delete_account')
  for (const name of others) assert.match((await callAt(world, name, 'delete_account')).text, /has disabled the tool/)
  await assert.rejects(admin.shell('rollcall status'), new RegExp(`${gone}.example.org does not answer`))
  await admin.on(gone, 'docker compose up -d')
  await admin.shell('rollcall status --wait 2m && rollcall service enable payments/ledger:delete_account')
  return `${gone} ${(tookMs / 1_000).toFixed(1)} s`
}

export const firstDay = (world) => {
  const { site, admin, team, ledger } = world
  return [
    {
      name: 'five lines lead from nothing to three machines and a team, and no machine has the cluster key',
      run: async () => {
        assert.match(await admin.shell(blocksOf('Start the cluster')[0]), /^peers +2 alive$/m)
        const [policy, lines] = blocksOf('Add a team')
        appendFileSync(admin.path('prod/policy.toml'), policy)
        team.env.ROLLCALL_TOKEN = (await admin.shell(lines)).split('\n').at(-1)
        const key = readFileSync(admin.path('prod/cluster.key'))
        for (const file of globSync('m?/rollcall/{*.*,config/*}', { cwd: site.folder }))
          assert.ok(!readFileSync(`${site.folder}/${file}`).includes(key) && !/(?:cluster|ca)\.key$/.test(file), file)
        for (const name of ['cluster.key', 'ca.key']) renameSync(admin.path('prod', name), admin.path(name))
        assert.deepEqual(globSync(admin.path('prod/**/*.key')), [])
        assert.match(await admin.on('m1', 'docker compose exec -T node rollcall status'), /^converged/m)
      },
    },
    {
      name: 'the team starts a watcher, an editor calls a tool over TLS, and a stranger gets 401',
      run: async () => {
        copyFileSync(admin.path('prod/ca.pem'), team.path('ca.pem'))
        copyFileSync(globSync(admin.path('.rollcall/parents/*'))[0], team.path('parent.json'))
        const [prepare, services, start] = blocksOf('Offer a server, and call it')
        await team.shell(prepare)
        writeFileSync(
          team.path('watcher/config/services.yaml'),
          services.replace('http://127.0.0.1:8000/mcp', ledger.url),
        )
        await team.shell(start)
        await callsPass(world, THREE)
        assert.match(JSON.stringify((await callAsEditor(world)).content), /done/)
        const ca = readFileSync(team.path('ca.pem'))
        for (const name of THREE) assert.equal((await site.ask(name, '/v1/services', { ca })).status, 401)
      },
    },
    {
      name: 'without each machine in turn, calls at the others pass within 10 s, and a disable reaches both',
      run: async () => {
        const times = []
        for (const [gone, how] of Object.entries({ m1: 'stop', m2: 'kill', m3: 'stop' }))
          times.push(await withoutMachine(world, gone, how))
        return times.join(', ')
      },
    },
  ]
}
