/**
 * Times each command, route, tool of `/mcp` and page at a usual size and at ten times that, and prints the worst first. The lists
 * come from the declarations: a new command, route or tool fails the run until it is timed, or has a reason why it is not.
 */
import assert from 'node:assert/strict'
import { launchBrowser } from '../browser/page.ts'
import { withBundle } from './bundles.ts'
import { quantile } from './calls/stage.ts'
import { COMMANDS_ELSEWHERE, commandsLeftOut, timeCommands, timeWithPeer } from './sweep/commands.ts'
import { ROUTES, startMeter } from './sweep/meter.ts'
import { timePages } from './sweep/pages.ts'
import { askRoutes, ROUTES_ELSEWHERE, timeClients, timeKeyFiles, timeTools } from './sweep/requests.ts'
import { startStage } from './sweep/stage.ts'

const GROWTH = 10
const AS_ITS_JOB = { is: 'at most', value: GROWTH }

/** Resolves with the CPU time of each row: the median of the rounds, in each of which a route counts with its slowest request. */
const timeAll = async (program, size, rounds) => {
  await using ending = new AsyncDisposableStack()
  const stage = await startStage(program, size, ending)
  const samples = new Map()
  let round = 0
  const note = (name, ms) => {
    const times = samples.getOrInsert(name, [])
    times[round] = Math.max(times[round] ?? 0, ms)
  }
  const meter = ending.adopt(await startMeter(stage.node, stage.watcherPid, note), ({ close }) => close())
  const browser = ending.adopt(await launchBrowser(), (started) => started.close())
  for (; round < rounds; round++) {
    await timeCommands(stage, meter, round, note)
    await timeTools(stage, meter, note)
    await timeClients(stage, meter, note)
    await timeKeyFiles(stage, meter, round)
    await askRoutes(stage, meter)
    await timePages(stage, meter, browser, note)
  }
  await timeWithPeer(stage, meter, note)
  assert.deepEqual([...meter.broken], [])
  const leftOut = ROUTES.map(({ name }) => name).filter((name) => !samples.has(name) && !(name in ROUTES_ELSEWHERE))
  assert.deepEqual(leftOut, [], 'add these routes to test/bench/sweep/requests.ts')
  return new Map([...samples].map(([name, times]) => [name, quantile(times.flat(), 0.5)]))
}

export const sweep = {
  name: 'sweep',
  what: 'CPU time of each command, route, tool of /mcp and page with 10,000 entities, and its growth from 1,000',
  run: ({ quick, say }) =>
    withBundle('.', async (program) => {
      assert.deepEqual(commandsLeftOut(), [], 'add these commands to test/bench/sweep/commands.ts')
      const rounds = quick ? 1 : 3
      const [usual, large] = [await timeAll(program, 1, rounds), await timeAll(program, GROWTH, rounds)]
      for (const [name, where] of Object.entries(COMMANDS_ELSEWHERE)) say(`not timed: rollcall ${name} (${where})`)
      for (const [name, where] of Object.entries(ROUTES_ELSEWHERE)) say(`not timed: ${name} (${where})`)
      const rows = [...large].map(([what, value]) => ({ what, value, growth: value / usual.get(what) }))
      const slowest = rows
        .toSorted((one, other) => other.value - one.value)
        .map(({ what, value, growth }) => ({ what, value, unit: `ms, ${growth.toFixed(1).padStart(4)} × the usual` }))
      const steepest = rows
        .toSorted((one, other) => other.growth - one.growth)
        .slice(0, 5)
        .map(({ what, growth }) => ({ what: `growth of ${what}`, value: growth, unit: '×', goal: AS_ITS_JOB }))
      return [...steepest, ...slowest]
    }),
}
