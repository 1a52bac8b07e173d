/** What open tasks cost a watcher, and what an agent that misbehaves or is offline costs its callers. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { SHORT_WAITS, startAgent, taskOf } from '../../../packages/calls/calls/test/nodes/support/agent.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'
import { answers, onStage, quantile } from './stage.ts'

const AT_ONCE = 50
const AGENT = fileURLToPath(new URL('agent.ts', import.meta.url))

const timed = async (work) => {
  const startedMs = performance.now()
  await work()
  return performance.now() - startedMs
}

export const agents = ({ quick }) =>
  onStage(2, [], async ({ desk, urls, env, mint, server, watcherArgs, caller }) => {
    const [agent, good] = [await startAgent(), await server()]
    // In this process, writing its flood would delay the calls that are measured.
    const loud = spawn(process.execPath, [AGENT], { stdio: ['ignore', 'pipe', 'inherit'] })
    killWithThisProcess(loud)
    const services = [
      { name: 'loud', url: String(await once(loud.stdout, 'data')).trim(), callable: true },
      { name: 'agent', url: agent.url, callable: true },
      { name: 'good', url: good.url },
    ]
    const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(SHORT_WAITS)}`
    const watcher = desk.start(watcherArgs('one', services).slice(1), { ...env, NODE_OPTIONS })
    const megabytes = () => /VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${watcher.child.pid}/status`, 'utf8'))[1] / 1_000
    const model = await caller(urls[1], await mint())
    const ask = (values) => model.call('agent:proofread', values)
    try {
      await answers(model, 'good')
      await until(60_000, 'the agent', async () => taskOf(await ask({ message: 'hello' })).state === 'completed')
      const earlier = agent.ran.length
      const [before, total, tasks] = [megabytes(), quick ? 200 : 1_000, []]
      while (tasks.length < total)
        tasks.push(...(await Promise.all(Array.from({ length: AT_ONCE }, () => ask({ message: 'hold' })))).map(taskOf))
      const grown = megabytes() - before
      assert.ok(tasks.every(({ state }) => state === 'working'))
      await until(30_000, 'all tasks at the agent', async () => agent.ran.length === earlier + total)
      agent.release()
      for (const { task } of tasks)
        await until(20_000, 'the result', async () => taskOf(await ask({ task })).state === 'completed')

      const echoes = async (signal) => {
        const times = []
        while (!signal.aborted)
          times.push(await timed(async () => assert.equal(await model.text('good:echo', { text: 'hi' }), 'hi')))
        return times
      }
      const alone = await echoes(AbortSignal.timeout(5_000))
      const signal = AbortSignal.timeout(quick ? 3_000 : 10_000)
      const trouble = async (message) => {
        while (!signal.aborted)
          assert.match(await model.text('loud:proofread', { message }), /^payload_too_large|still running/)
      }
      const [beside] = await Promise.all([echoes(signal), trouble('flood'), trouble('huge')])

      agent.close()
      const offlineMs = await timed(async () =>
        assert.match((await ask({ message: 'hello' })).content[0].text, /^agent_offline: .*last heartbeat was at/),
      )
      const atMost = (value) => ({ is: 'at most', value })
      return [
        { what: `growth of the watcher's memory with ${total} open tasks`, value: grown, unit: 'MB', goal: atMost(50) },
        { what: 'a call of another service, p50', value: quantile(alone, 0.5), unit: 'ms' },
        {
          what: '… beside an agent that streams without end and returns 100 MB',
          value: quantile(beside, 0.5),
          unit: 'ms',
        },
        { what: '… slowest', value: quantile(beside, 1), unit: 'ms' },
        { what: 'until `agent_offline`', value: offlineMs, unit: 'ms', goal: atMost(3_000) },
      ]
    } finally {
      loud.kill('SIGKILL')
      agent.close()
    }
  })
