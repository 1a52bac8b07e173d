/** Callers of a server over stdio come and go. A manual clock makes them idle. */
import assert from 'node:assert/strict'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isRunning } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { smallPool } from '../../../packages/calls/watcher/test/small-pool.ts'
import { until } from '../../e2e/support/wait.ts'

const AT_ONCE = 20

/** @param way `callAs` for `call_tool`, or `visitAs` for the own address. */
export const callers =
  (way) =>
  async ({ quick }) => {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc')
    const { clock, [way]: callAs, close } = await smallPool()
    const [total, heaps] = [quick ? 200 : 1_000, []]
    try {
      for (let gone = 0; gone < total; gone += AT_ONCE) {
        const pids = await Promise.all(Array.from({ length: AT_ONCE }, (_, at) => callAs(`token:${gone + at}`)))
        assert.equal(new Set(pids.filter(isRunning)).size, AT_ONCE)
        clock.advance(600_000)
        await until(30_000, 'the end of their processes', async () => !pids.some(isRunning))
        collect()
        heaps.push(process.memoryUsage().heapUsed / 2 ** 20)
      }
    } finally {
      await close()
    }
    return [
      { what: `heap after ${total / 5} callers`, value: heaps[heaps.length / 5 - 1], unit: 'MiB' },
      { what: `heap after ${total}, with none of their processes left`, value: heaps.at(-1), unit: 'MiB' },
    ]
  }
