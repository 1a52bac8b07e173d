/** Replaces the cluster key node by node, while editors call, agents register and an admin disables tools at every node. */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../../e2e/support/wait.ts'
import { ZyndAgent } from '../../e2e/support/zynd-agent.ts'
import { outcomeOf, runsIn, sessionAt } from './kills.ts'
import { answers, onStage } from './stage.ts'

const NONE = { is: 'at most', value: 0 }
const LOAD_MS_MAX = 300_000
const UNLIMITED = ['reads', 'registrations'].map((kind) => `limits.${kind}_per_address_per_minute=0`)

export const rekey = ({ quick }) =>
  onStage(3, UNLIMITED, async ({ cluster, desk, urls, operator, mint, server, watch, caller }) => {
    const file = desk.path('ran')
    watch('east', [{ name: 'ledger', url: (await server(file)).url }])
    const admin = JSON.parse(await operator('token mint --cluster --scope admin --json'))
    const headers = { authorization: `Bearer ${admin.token}` }
    const models = []
    for (const url of urls) models.push(await caller(url, await mint()), sessionAt(url, await mint()))
    for (const model of models) await answers(model, 'ledger')

    const [outcomes, agents, disables] = [[], [], []]
    let [endMs, lastFailureMs] = [Date.now() + LOAD_MS_MAX, 0]
    const repeat = async (pauseMs, work) => {
      while (Date.now() < endMs) await work().then(() => pause(pauseMs))
    }
    const call = async (model) => {
      const at = outcomes.push('') - 1
      outcomes[at] = await outcomeOf(model, String(at))
      if (outcomes[at] !== 'answered') lastFailureMs = Date.now()
    }
    const register = async (url) => {
      const agent = new ZyndAgent(`agent-${agents.length}`)
      const write = { id: agent.id }
      agents.push(write)
      const [answer] = await Promise.allSettled([agent.register(url)])
      write.isAcknowledged = answer.value?.status === 201
    }
    const disable = async (url) => {
      const write = { id: `tool_${disables.length}_` }
      disables.push(write)
      const line = [
        'service',
        'disable',
        `bench/ledger:${write.id}`,
        '--no-strict',
        '--registry',
        url,
        '--token',
        admin.token,
      ]
      write.isAcknowledged = (await desk.call(line)).code === 0
    }
    const load = [
      ...models.map((model) => repeat(100, () => call(model))),
      ...urls.flatMap((url) => [repeat(200, () => register(url)), repeat(2_000, () => disable(url))]),
    ]

    assert.ok(await operator(`cluster rekey --keep ${admin.id} --out ${desk.path('new')} -q`))
    cpSync(desk.path('new'), dirname(cluster.keyFile), { recursive: true })
    let startedMs = 0
    for (const node of cluster.nodes) {
      await pause(quick ? 1_000 : 10_000)
      await node.kill('SIGTERM')
      startedMs = Date.now()
      await node.start()
    }
    endMs = Date.now() + (quick ? 10_000 : 45_000)
    await Promise.all(load)

    await until(
      60_000,
      'a healthy cluster',
      async () => (await (await fetch(`${urls[0]}/v1/cluster`, { headers })).json()).healthy,
    )
    for (const url of urls) {
      const rules = await (await fetch(`${url}/v1/rules`, { headers })).text()
      for (const write of disables) write.isLost ||= !rules.includes(write.id)
      for (const write of agents)
        write.isLost ||= !(await fetch(`${url}/v1/entities/${write.id}?consistency=local`, { headers })).ok
    }
    const count = (what, all, is, goal) => ({ what, value: all.filter(is).length, unit: '', goal })
    return [
      ...[...new Set(outcomes)].map((outcome) => count(`calls: ${outcome}`, outcomes, (one) => one === outcome)),
      count('calls that ran twice', runsIn(file, outcomes.length), (runs) => runs > 1, NONE),
      ...Object.entries({ registrations: agents, disables }).flatMap(([what, all]) => [
        count(`${what} acknowledged`, all, (one) => one.isAcknowledged, { is: 'at least', value: 1 }),
        count(`${what} refused`, all, (one) => !one.isAcknowledged),
        count(`${what} acknowledged and lost`, all, (one) => one.isAcknowledged && one.isLost, NONE),
      ]),
      {
        what: "from the last node's start to the last failed call",
        value: (lastFailureMs - startedMs) / 1_000,
        unit: 's',
        goal: { is: 'at most', value: 30 },
      },
    ]
  })
