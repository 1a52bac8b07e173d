/**
 * Services under the faults: an implied one with two watchers, and a declared one whose name a stranger wants. Replicas fail and
 * move, and watchers restart. Meanwhile all surfaces of each node are compared.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { surfacesOf } from '../story/surfaces.ts'
import { pick } from './choices.ts'
import { nowMs } from './history.ts'

const NAMES = ['ledger', 'checkout']
const COMPARE_MS = 500
const CHANGE_MS = 8_000

/** Resolves when all is listed, with a function that ends the changes and the comparisons. The programs end with the run. */
export const startCatalog = async ({ nodes, program, folder, recorder, random }) => {
  const env = { PATH: process.env.PATH, HOME: folder, ROLLCALL_REGISTRY_URL: nodes.map(({ url }) => url).join() }
  const command = async (...args) =>
    (await promisify(execFile)(process.execPath, [program, ...args], { env })).stdout.trim()
  const start = (name, args, more = {}) => {
    const log = openSync(join(folder, `${name}.log`), 'a')
    const child = spawn(process.execPath, [program, 'run', ...args], {
      env: { ...env, ...more },
      stdio: ['ignore', log, log],
    })
    child.once('exit', (code, signal) => {
      if (!child.killed)
        recorder.add({ type: 'stopped', program: name, cause: `ended with ${code ?? signal}`, atMs: nowMs() })
    })
    return child
  }

  const web = await new ManyServers().start()
  await command('keys', 'new')
  await command('developer', 'register', '--name', 'Shop', '--handle', 'shop')
  const secret = await command('service', 'create', 'checkout', '--quiet')
  const surfaces = nodes.map(({ name, url, dns }) => ({ name, ...surfacesOf({ url, dns }) }))
  const { service_id: owned } = await surfaces[0].ask('/v1/services/checkout')
  for (const name of ['checkout-1', 'checkout-2'])
    start(name, ['--url', `${web.url}/${name}`, '--no-detect', '--', 'sleep', 'infinity'], { ROLLCALL_SERVICE: secret })
  const stranger = [
    '--key',
    join(folder, 'stranger.json'),
    '--name',
    'checkout',
    '--url',
    'http://127.0.0.2:9',
    '--no-detect',
    '--check',
    `${web.url}/stranger`,
  ]
  start('stranger', [...stranger, '--', 'sleep', 'infinity'])

  const file = join(folder, 'services.yaml')
  const replicas = await Promise.all([1, 2].map(() => new ManyServers().start()))
  const writeFile = () => {
    const services = replicas.map(({ url }, at) => ({
      name: 'ledger',
      id: `ledger-${at}`,
      url: `${url}/mcp/`,
      interval: '1s',
    }))
    writeFileSync(`${file}.next`, JSON.stringify({ services }))
    renameSync(`${file}.next`, file)
  }
  writeFile()
  const watch = (name) => start(name, ['--file', file, '--watcher', name, '--key', join(folder, `${name}.json`)])
  const watchers = { east: watch('east'), west: watch('west') }
  await until(
    90_000,
    'the services',
    async () =>
      (await surfaces[0].ask('/v1/entities?status=active')).entities.filter(({ name }) => NAMES.includes(name))
        .length === 7,
  )

  const CHANGES = [
    async (at) => {
      const { failing } = replicas[at]
      if (!failing.delete('/mcp/')) failing.add('/mcp/')
    },
    async (at) => {
      const old = replicas[at]
      replicas[at] = await new ManyServers().start()
      writeFile()
      old.stop()
    },
    async (at) => {
      const name = Object.keys(watchers)[at]
      if (watchers[name].kill(pick(random, ['SIGTERM', 'SIGKILL']))) await once(watchers[name], 'exit')
      await pause(pick(random, [0, CHANGE_MS]))
      watchers[name] = watch(name)
    },
  ]

  /** A change and its reversal can both fall into one comparison, so a disagreement must show twice. */
  const compare = async (node, name) => {
    const first = await node.compare(name)
    const seen = first?.disagreements.length > 0 ? await node.compare(name) : first
    if (seen === undefined) return
    const { state, disagreements, service } = seen
    const holder = name === 'checkout' ? { holder: service.service_id, owner: owned } : {}
    recorder.add({ type: 'comparison', node: node.name, name, state, disagreements, ...holder, atMs: nowMs() })
  }

  let isStopped = false
  const repeat = async (ms, step) => {
    for (let turn = 0; !isStopped; turn++) await Promise.all([step(turn), pause(ms)])
  }
  const loops = [
    repeat(CHANGE_MS, () => pick(random, CHANGES)(random.below(2))),
    // A node that is down, paused or not ready rejects.
    ...surfaces.map((node) =>
      repeat(COMPARE_MS * nodes.length, (turn) => Promise.allSettled([compare(node, NAMES[turn % 2])])),
    ),
  ]
  return async () => {
    isStopped = true
    await Promise.all(loops)
  }
}
