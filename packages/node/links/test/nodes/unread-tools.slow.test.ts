import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { linkTo, startRegistry } from './support.ts'

test('F4: a search that could match tools is incomplete while its node or a link has not indexed all', async (t) => {
  const empty = await startRegistry('empty')
  const busy = await startRegistry('busy', { 'links.registries': [linkTo('empty', empty)] })
  const home = await startRegistry('home', { 'links.registries': [linkTo('busy', busy)] })
  t.after(() => Promise.all([home.stop(), busy.stop(), empty.stop()]))
  const byMcp = async (federated: boolean): Promise<boolean> => {
    const params = { name: 'search_agents', arguments: { query: 'tides', federated } }
    const response = await fetch(`${busy.url}/mcp`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'application/json, text/event-stream' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params }),
    })
    return !(await response.text()).includes('"complete":false')
  }
  const isComplete = async (query: string): Promise<boolean> => (await busy.get(`/v1/search?${query}`)).body.complete
  const answers = async (): Promise<boolean[]> => [
    ...(await Promise.all(['q=tides', 'tool=get_tides', 'skills=tides', 'q=tides&federated=true'].map(isComplete))),
    await byMcp(false),
    await byMcp(true),
    (await home.search('q=tides')).complete,
  ]

  // Long lists take many steps. These are held up for as long as the test needs.
  const { mock } = t.mock.method(busy.index, 'readTools', () => true)
  await busy.register({ name: 'harbor', tools: [{ name: 'get_tides' }] })
  assert.deepEqual(await answers(), Array(7).fill(false))
  assert.ok(await isComplete('name=harbor'))
  mock.restore()
  await until(30_000, 'the tools', async () => (await busy.search('tool=get_tides')).total_found === 1)
  assert.deepEqual(await answers(), Array(7).fill(true))
})
