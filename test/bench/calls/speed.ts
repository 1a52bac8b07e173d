/** The time of a call beside a direct one, and beside servers that misbehave. */
import assert from 'node:assert/strict'
import { editor, WORKSHOP } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { until } from '../../e2e/support/wait.ts'
import { answers, onStage, quantile } from './stage.ts'

const timed = async (call) => {
  const startedMs = performance.now()
  assert.equal((await call({ text: 'hi' })).content[0].text, 'hi')
  return performance.now() - startedMs
}

/** Returns the seconds from the start of `run` with nothing but a URL until the last node finds a tool of that server. */
const untilListed = async ({ desk, urls, env }, url) => {
  await until(30_000, 'the server', () => fetch(url))
  const startedMs = performance.now()
  const run = desk.start(['run', '--url', url, '--key', desk.path('bare.key')], {
    ...env,
    ROLLCALL_REGISTRY_URL: urls[0],
  })
  const headers = { authorization: `Bearer ${env.ROLLCALL_TOKEN}` }
  await until(
    60_000,
    'the tool',
    async () => (await (await fetch(`${urls.at(-1)}/v1/search?tool=echo`, { headers })).json()).total_found > 0,
  )
  const seconds = (performance.now() - startedMs) / 1_000
  run.kill('SIGTERM')
  await run.ended
  return seconds
}

export const speed = ({ quick }) =>
  onStage(2, ['heartbeat.interval_seconds=1'], async ({ desk, urls, env, mint, server, watch, caller }) => {
    const [good, bad, token] = [await server(), await server(), await mint()]
    const listedSeconds = await untilListed({ desk, urls, env }, bad.url)
    const [command, ...args] = WORKSHOP
    watch('one', [
      { name: 'good', url: good.url },
      { name: 'remote', url: bad.url },
      { name: 'local', command, args },
    ])
    const model = await caller(urls[1], token)
    for (const name of ['good', 'remote', 'local']) await answers(model, name)
    const direct = await editor(good.url)
    const through = () => timed((values) => model.call('good:echo', values))
    const pairs = []
    for (let round = 0; round < (quick ? 600 : 3_000); round++)
      pairs.push([await timed((values) => direct.use('echo', values)), await through()])
    // The first half compiles the code.
    const [directMs, throughMs] = [0, 1].map((at) =>
      quantile(
        pairs.slice(pairs.length / 2).map((pair) => pair[at]),
        0.5,
      ),
    )
    await direct.client.close()

    const troubles = ['local:flood', 'local:wait', 'local:large', 'remote:wait', 'remote:large']
    const others = []
    for (const id of troubles) others.push([id, await caller(urls[1], await mint())])
    for (const [id, other] of others) await answers(other, id.split(':')[0])
    const signal = AbortSignal.timeout(quick ? 5_000 : 20_000)
    const troubled = Promise.allSettled(others.map(([id, other]) => other.call(id, { megabytes: 100 }, { signal })))
    const [beside, ages] = [[], []]
    while (!signal.aborted) {
      beside.push(await through())
      const service = await fetch(`${urls[0]}/v1/services/good`, { headers: { authorization: `Bearer ${token}` } })
      ages.push(Date.now() - Date.parse((await service.json()).instances[0].last_heartbeat))
    }
    await troubled
    return [
      {
        what: '`run` with a bare URL, until the other node finds its tools',
        value: listedSeconds,
        unit: 's',
        goal: { is: 'at most', value: 5 },
      },
      { what: 'direct call, p50', value: directMs, unit: 'ms' },
      { what: 'through two nodes and the watcher, p50', value: throughMs, unit: 'ms' },
      { what: '… added', value: throughMs - directMs, unit: 'ms', goal: { is: 'at most', value: 10 } },
      { what: '… ratio', value: throughMs / directMs, unit: '×' },
      { what: 'beside servers that hang, flood or return 100 MB, p50', value: quantile(beside, 0.5), unit: 'ms' },
      { what: '… slowest', value: quantile(beside, 1), unit: 'ms' },
      { what: '… greatest age of a heartbeat that is due every second', value: quantile(ages, 1), unit: 'ms' },
    ]
  })
