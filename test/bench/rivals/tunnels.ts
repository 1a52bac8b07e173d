/** Calls of one server through one rollcall node, and through the server of another tunnel. */
import { dirname, join } from 'node:path'
import { RELAY } from '../../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { removeFolders } from '../../../packages/node/node/test/node-kit.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { Cluster, FAST } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'
import type { BenchOptions } from '../bench.ts'
import { httpLanes } from '../load/rivals/http.ts'
import { runLanes } from '../load/rivals/lane.ts'
import type { Row } from '../ratios.ts'
import { callTokenAt, exposedRoot, UNLIMITED } from '../relay/exposed.ts'
import { Caller, MIB, SMALL_CALL } from '../relay/measure.ts'
import { Programs } from '../relay/programs.ts'
import { installed } from './programs.ts'

/** One agent takes a limited number of calls at a time. */
const CONNECTIONS = 16

const measure = async (root: string, token: string, { quick }: BenchOptions): Promise<Row[]> => {
  const { port, pathname } = new URL(`${root}/upload`)
  const call = { method: 'POST', path: pathname, body: SMALL_CALL, token } as const
  const target = { port: Number(port), connections: CONNECTIONS }
  const lanes = await httpLanes(Array(CONNECTIONS).fill(call), target, false)
  const seconds = quick ? 2 : 8
  await runLanes(lanes, seconds / 4)
  const done = await runLanes(lanes, seconds)
  const caller = new Caller(token)
  try {
    await caller.download(root, 20 * MIB)
    return [
      { what: 'small calls', value: done.answered / done.seconds, unit: '/s' },
      ...(done.failed > 0 ? [{ what: 'small calls, failed or rejected', value: done.failed, unit: '' } as const] : []),
      { what: 'download', value: await caller.download(root, (quick ? 40 : 200) * MIB), unit: 'MiB/s' },
    ]
  } finally {
    caller.close()
  }
}

/** Returns the root of the server behind a reverse tunnel. */
const chiselRoot = async (chisel: string, programs: Programs, port: number): Promise<string> => {
  const [control, entry] = [await freePort(), await freePort()]
  const root = `http://127.0.0.1:${entry}`
  programs.silent(chisel, ['server', '--host', '127.0.0.1', '--port', String(control), '--reverse'])
  programs.silent(chisel, ['client', `http://127.0.0.1:${control}`, `R:127.0.0.1:${entry}:127.0.0.1:${port}`])
  await until(30_000, 'the tunnel of chisel', async () => (await fetch(`${root}/hello`)).ok)
  return root
}

/** Returns the rows of rollcall, and of chisel if it is installed. */
export const measureTunnels = async (options: BenchOptions): Promise<Map<string, readonly Row[]>> => {
  const cluster = await Cluster.start(1, [...FAST, RELAY, ...UNLIMITED])
  const { url, dataDir } = cluster.node(0)
  const programs = new Programs(dirname(dataDir))
  try {
    const token = await callTokenAt(url, join(dirname(dataDir), 'cluster.key'))
    const port = await programs.server()
    programs.expose(port, url)
    const results = new Map([['rollcall', await measure(await exposedRoot(url, token), token, options)]])
    const chisel = installed('chisel')
    if (chisel === undefined) options.say('chisel: skipped, not installed')
    else results.set('chisel', await measure(await chiselRoot(chisel, programs, port), token, options))
    return results
  } finally {
    programs.stop()
    await cluster.stop()
    removeFolders()
  }
}
