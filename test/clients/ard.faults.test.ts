/** hf-discover, a client for agent catalogs, finds a live agent by a question in plain words. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { FailoverAgent, moreBeats } from '../e2e/support/beating.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { pypiProgram } from '../pypi/install.ts'
import { documented } from './support/documented.ts'

const run = promisify(execFile)

test('hf-discover finds an agent while it is alive and not after its goodbye', async (t) => {
  const client = await pypiProgram('hf-discover', 'hf-discover')
  if ('missing' in client) return t.skip(client.missing)
  const cluster = await Cluster.start(1)
  t.after(() => cluster.stop())
  const { url } = cluster.node(0)
  const agent = new ZyndAgent('skywatch')
  assert.equal((await agent.register(url, { summary: 'Forecasts the weather for a city.' })).status, 201)
  const beating = new FailoverAgent(agent, [url])
  await moreBeats([beating], 1)
  // The first line installs the program.
  const [, navigate = ''] = (
    await documented('docs/a2a.md', 'hf-discover', {
      'http://127.0.0.1:8081': url,
      'hf-discover ': `${client.program} `,
    })
  ).split('\n')
  assert.match((await run('sh', ['-c', navigate])).stdout, /skywatch/)
  const found = async (): Promise<readonly string[]> => {
    const args = ['search', '--registry-url', `${url}/ard`, 'will it rain tomorrow in Berlin', '--json']
    const { results } = JSON.parse((await run(client.program, args)).stdout)
    return results.map(({ displayName }: { displayName: string }) => displayName)
  }
  assert.deepEqual(await found(), ['skywatch'])
  await beating.session.stop({ goodbye: true })
  await until(10_000, 'no result after the goodbye', async () => (await found()).length === 0)
})
