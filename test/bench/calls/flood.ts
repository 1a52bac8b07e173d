/** The calls of one caller, and the disable of an admin, while another caller searches as fast as it can over many connections. */
import { setTimeout as pause } from 'node:timers/promises'
import { registerAll, signRegistrations } from '../../e2e/support/many-agents.ts'
import { until } from '../../e2e/support/wait.ts'
import { withBothBundles } from '../bundles.ts'
import { inOtherProcess } from '../load/other-process.ts'
import { runLanes } from '../load/rivals/lane.ts'
import { besideRelease } from '../ratios.ts'
import { callToolAt, offer, post, startToolServer } from './gateways.ts'
import { leanCaller } from './lean-client.ts'
import { onStage } from './stage.ts'

const ENTITIES = 10_000
const CONNECTIONS = 1_000
const FLOOD_SECONDS = 10
const TURN_SECONDS = 2
/** The flood begins in another process, and its connections must be open before anything is measured. */
const START_MS = 3_000
const SETTINGS = [
  'limits.reads_per_address_per_minute=0',
  'limits.registrations_per_address_per_minute=0',
  'limits.registrations_per_address_per_day=0',
  'relay.caller_calls_per_minute=0',
  'relay.agent_calls_per_minute=0',
]

/** A call that an overloaded node rejects is counted, and does not end the run. */
const orRejected = (call) => () =>
  call().catch((error) => (error.message.includes('"overloaded"') ? false : Promise.reject(error)))

const turnOf = async (lanes) => {
  const { answered, failed, seconds } = await runLanes(lanes.map(orRejected), TURN_SECONDS)
  return { rate: answered / seconds, rejected: failed }
}

/** Returns a function that measures one round. */
const prepare = async (stage) => {
  const [url, server] = [stage.urls[0], await startToolServer(stage, 5)]
  await offer(stage, [server])
  const [rejected] = await registerAll(url, signRegistrations('found', ENTITIES))
  if (rejected !== undefined) throw new Error(`not registered: ${JSON.stringify(rejected)}`)
  const [caller, flooder] = [await stage.mint(), await stage.mint()]
  const admin = await stage.operator('token mint --cluster --scope admin -q')
  const lanes = []
  while (lanes.length < 16)
    lanes.push(
      (await until(60_000, 'a call', () => leanCaller({ ...callToolAt(url, server.name), token: caller }))).value,
    )
  await runLanes(lanes, 20, 10_000)
  const texts = Array.from({ length: 500 }, (_, number) => `found ${number * 17}`)
  const turnsOf = async () => [await turnOf(lanes), await turnOf(lanes.slice(0, 1))]
  let disables = 0
  return async () => {
    const before = await turnsOf()
    const input = { url, texts, token: flooder, seconds: FLOOD_SECONDS, connections: CONNECTIONS }
    const flood = inOtherProcess(new URL('../load/overload.ts', import.meta.url), input)
    await pause(START_MS)
    const flooded = await turnsOf()
    const startedMs = performance.now()
    await post(`${url}/v1/rules`, admin, { action: 'disable', target: `bench/${server.name}:other_${disables++}` })
    const disableMs = performance.now() - startedMs
    const { searches } = await flood
    // The speed of a shared machine drifts, so the flood is compared with the turns on both sides of it.
    const calm = (await turnsOf()).map(({ rate }, at) => (rate + before[at].rate) / 2)
    const goal = { is: 'at least', value: 0.5 }
    return [
      { what: 'calls, 16 at a time, without the flood', value: calm[0], unit: '/s' },
      { what: '… during the flood, to that', value: flooded[0].rate / calm[0], unit: '×', goal },
      { what: 'calls, one at a time, without the flood', value: calm[1], unit: '/s' },
      { what: '… during the flood, to that', value: flooded[1].rate / calm[1], unit: '×', goal },
      { what: 'calls that were rejected during the flood', value: flooded[0].rejected + flooded[1].rejected, unit: '' },
      { what: "an admin's disable during the flood", value: disableMs, unit: 'ms' },
      { what: 'searches of the flood that were served', value: searches.served / FLOOD_SECONDS, unit: '/s' },
    ]
  }
}

const compareFloods = async (stages, { argument, quick }) => {
  const [sides, rounds] = [[], stages.map(() => [])]
  for (const stage of stages) sides.push(await prepare(stage))
  for (let round = 0; round < (quick ? 1 : 3); round++)
    for (const [at, measure] of sides.entries()) rounds[at].push(await measure())
  return besideRelease(rounds, argument, {})
}

export const flood = (options) =>
  withBothBundles(options.argument, (released, checkout) =>
    onStage(
      1,
      SETTINGS,
      (theirs) => onStage(1, SETTINGS, (ours) => compareFloods([ours, theirs], options), checkout),
      released,
    ),
  )
