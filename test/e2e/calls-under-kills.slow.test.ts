/** The short form of the benchmarks `calls-kills` and `address-kills`: each process on the way of a call is killed once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { outcomeOf, runsIn, sessionAt } from '../bench/calls/kills.ts'
import { answers, onStage } from '../bench/calls/stage.ts'

const CALLS_PER_KILL = 80
/** How often a call may have run, by what its caller was told. */
const RUNS = { answered: [1], 'not sent': [0], 'may have run': [0, 1], 'entry node away': [0, 1] }

test('R10: while servers, watchers and nodes are killed, no call runs twice, and each caller is told the truth', (t) =>
  onStage(2, [], async ({ cluster, desk, mint, server, watch, caller }) => {
    const file = desk.path('ran')
    const servers = [await server(file), await server(file)]
    const services = servers.map(({ url }, id) => ({ name: 'ledger', id, url, interval: '1s' }))
    const victims = ['east', 'west'].flatMap((name, at) => [servers[at], watch(name, services), cluster.node(at)])
    const entryNodes = new Map()
    for (const node of [...cluster.nodes, ...cluster.nodes])
      for (const way of [caller, sessionAt]) entryNodes.set(await way(node.url, await mint()), node)
    const models = [...entryNodes.keys()]
    const allAreAnswered = () => Promise.all(models.map((model) => answers(model, 'ledger')))

    const outcomes = []
    await allAreAnswered()
    for (const victim of victims) {
      const end = outcomes.length + CALLS_PER_KILL
      const keepCalling = async (model) => {
        const mayLoseNode = victim === entryNodes.get(model)
        while (outcomes.length < end) {
          const at = outcomes.push('') - 1
          // The calls of the other callers are under way at this moment.
          if (at === end - CALLS_PER_KILL / 2) await victim.kill()
          outcomes[at] = await outcomeOf(model, String(at))
          if (!mayLoseNode) assert.notEqual(outcomes[at], 'entry node away')
        }
      }
      await Promise.all(models.map(keepCalling))
      await victim.start()
      await allAreAnswered()
    }

    const runs = runsIn(file, outcomes.length)
    const seen = outcomes.map((outcome, at) => `${outcome}, ran ${runs[at]} times`)
    for (const kind of new Set(seen)) t.diagnostic(`${seen.filter((one) => one === kind).length} calls: ${kind}`)
    assert.deepEqual([...new Set(seen.filter((_, at) => !RUNS[outcomes[at]]?.includes(runs[at])))], [])
    assert.ok(outcomes.includes('may have run'), 'no kill has hit a call')
    return []
  }))
