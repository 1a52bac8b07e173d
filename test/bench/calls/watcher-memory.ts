/** The memory of a watcher with ten callable servers, beside that of a release. Both run at once, and get the same calls. */
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../../e2e/support/wait.ts'
import { withBothBundles } from '../bundles.ts'
import { residentBytesOfTree } from '../cpu.ts'
import { compared } from '../ratios.ts'
import { callToolAt, startToolServer, UNLIMITED } from './gateways.ts'
import { leanCaller } from './lean-client.ts'
import { onStage } from './stage.ts'

const SERVERS = 10
const CALLS_EACH = 50

const measure = async ({ watch, urls: [node], env }, server, round) => {
  const names = Array.from({ length: SERVERS }, (_, at) => `shop-${round}-${at}`)
  const watcher = watch(
    `shops-${round}`,
    names.map((name) => ({ name, url: `${server.url}?${name}` })),
  )
  const memory = async (what) => {
    await pause(5_000)
    return { what, value: residentBytesOfTree(watcher.pid) / 2 ** 20, unit: 'MiB' }
  }
  const callers = []
  for (const name of names)
    callers.push(
      (await until(60_000, name, () => leanCaller({ ...callToolAt(node, name), token: env.ROLLCALL_TOKEN }))).value,
    )
  const rows = [await memory('after one call of each server')]
  for (let count = 1; count < CALLS_EACH; count++) await Promise.all(callers.map((call) => call()))
  rows.push(await memory(`after ${CALLS_EACH} calls of each`))
  await watcher.kill('SIGTERM')
  return rows
}

const compare = async (stages, quick) => {
  const server = await startToolServer(stages[0], 20)
  const rounds = []
  while (rounds.length < (quick ? 1 : 3)) {
    const [theirs, ours] = await Promise.all(stages.map((stage) => measure(stage, server, rounds.length)))
    rounds.push({ theirs, ours })
  }
  return compared(rounds)
}

export const watcherMemory = ({ argument, quick }) =>
  withBothBundles(argument, (released, checkout) =>
    onStage(
      1,
      UNLIMITED,
      (theirs) => onStage(1, UNLIMITED, (ours) => compare([theirs, ours], quick), checkout),
      released,
    ),
  )
