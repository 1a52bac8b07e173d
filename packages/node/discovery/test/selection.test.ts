/** Suspects, versions, labels and tags in every view. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { change, postJson, startViews } from './harness.ts'

const portOf = (address: string): number => Number(/:(\d+)\/?$/.exec(address)?.[1])

const start = async (t: TestContext) => {
  const views = await startViews(t)
  const { add, url, json, tool } = views
  const ids = [
    add(1, { name: 'one', version: '1.0.0', tags: ['mcp', 'eu'], labels: { env: 'prod', 'app.example/tier': 'gold' } }),
    add(2, { name: 'one', version: '2.0.0', tags: ['mcp', 'eu', 'gpu'], labels: { env: 'prod', url: 'other' } }),
    add(3, { name: 'one', version: 'v2.0.0', tags: ['mcp', 'us'], labels: { env: 'test' } }),
  ]
  const sorted = (addresses: readonly string[]): number[] => addresses.map(portOf).sort()
  const viaArd = async (filter: JsonObject): Promise<number[]> => {
    const { results } = await (await postJson(`${url}/ard/search`, { query: { text: 'one', filter } })).json()
    return sorted(results.map(({ metadata }: { metadata: { endpoint: string } }) => metadata.endpoint))
  }
  const viaTool = async (input: JsonObject): Promise<number[]> =>
    sorted((await tool('search_agents', input)).structuredContent.agents.map((agent: { url: string }) => agent.url))
  const viaPrometheus = async (query: string): Promise<number[]> =>
    sorted((await json(`/v1/discovery/prometheus?${query}`)).flatMap(({ targets }: { targets: [] }) => targets))
  const viaMcpRegistry = async (query: string): Promise<number[]> => {
    const { servers }: { servers: { server: { remotes: { url: string }[] } }[] } = await json(`/v0.1/servers?${query}`)
    return sorted(servers.flatMap(({ server }) => server.remotes.map((remote) => remote.url)))
  }
  return { ...views, ids, viaArd, viaTool, viaPrometheus, viaMcpRegistry }
}

test('version, labels and tags select the same instances in every view', async (t) => {
  const { viaDns, viaConsul, viaTraefik, viaPrometheus, viaMcpRegistry, viaArd, viaTool } = await start(t)
  const cases: readonly (readonly [number[], query: string, dns: string, ard: JsonObject, tool: JsonObject])[] = [
    [[2, 3], 'version=2.0.0', 'version--2-0-0', { version: '2.0.0' }, { version: '2.0.0' }],
    [[1, 2], 'label=env:Prod', 'label--env--prod', { label: 'env:Prod' }, { labels: ['env:Prod'] }],
    [
      [1],
      'label=app.example/tier',
      'label--app-example-tier',
      { label: 'app.example/tier' },
      { labels: ['app.example/tier'] },
    ],
    [[2], 'tag=eu&tag=gpu', 'tag--eu.tag--gpu', { allTags: ['eu', 'gpu'] }, { all_tags: ['eu', 'gpu'] }],
    [[], 'all_tags=eu,us', 'tag--eu.tag--us', { allTags: ['eu', 'us'] }, { all_tags: ['eu', 'us'] }],
    [[2, 3], 'tags=us,gpu', 'anytag--us.anytag--gpu', { tags: ['us', 'gpu'] }, { tags: ['us', 'gpu'] }],
  ]
  for (const [seeds, query, dns, ard, tool] of cases) {
    const byQuery = [viaConsul('one', query), viaTraefik('one', query), viaPrometheus(query), viaMcpRegistry(query)]
    const answers = await Promise.all([...byQuery, viaDns(`${dns}.one`), viaArd(ard), viaTool(tool)])
    assert.deepEqual(answers, Array(answers.length).fill(seeds), query)
  }
})

test('labels are metadata in Consul and labels in Prometheus', async (t) => {
  const { json, viaConsul } = await start(t)
  assert.deepEqual(await viaConsul('one', 'filter=Service.Meta["app.example/tier"] == gold'), [1])
  const [{ ServiceMeta }] = await json('/v1/catalog/service/one?tag=gpu')
  assert.deepEqual(ServiceMeta, { env: 'prod', url: 'http://127.0.0.1:2/', protocol: 'mcp', version: '2.0.0' })
  const [{ labels }] = await json('/v1/discovery/prometheus?version=1.0.0')
  assert.deepEqual([labels.__meta_rollcall_label_app_example_tier, labels.__meta_rollcall_version], ['gold', '1.0.0'])
})

test('a suspect is left out while the answer has a healthy instance of its service', async (t) => {
  const views = await start(t)
  const { ids, registry, json, add, reached, viaDns, viaConsul, viaTraefik, viaArd, viaTool, viaMcpRegistry } = views
  const [first = assert.fail(), ...others] = ids
  const alone = add(4, { name: 'two', tags: ['mcp'] })
  for (const id of [first, alone]) change(registry, id, { suspect: true })
  assert.deepEqual([await reached('one'), await reached('two')], [[2, 3], [4]])
  assert.deepEqual([await viaArd({}), await viaTool({}), await viaMcpRegistry('')], Array(3).fill([2, 3, 4]))
  const states = async (path: string): Promise<string[]> =>
    (await json(path)).map(({ Status }: { Status: string }) => Status)
  assert.deepEqual(await states('/v1/health/state/any'), ['passing', 'passing', 'warning', 'passing'])
  assert.deepEqual(await states('/v1/health/checks/one?filter=Status==warning'), ['warning'])
  assert.equal((await json('/v1/catalog/service/one')).length, 2)
  const groups: { labels: Record<string, string> }[] = await json('/v1/discovery/prometheus?tag=eu')
  assert.deepEqual(groups.map(({ labels }) => labels.__meta_rollcall_suspect).sort(), ['true', undefined])

  const query = 'version=1.0.0'
  const filtered = [
    viaDns('version--1-0-0.one'),
    viaConsul('one', query),
    viaTraefik('one', query),
    viaMcpRegistry(query),
  ]
  const further = [
    viaConsul('one', 'filter=Service.Port==1'),
    viaArd({ version: '1.0.0' }),
    viaTool({ version: '1.0.0' }),
  ]
  assert.deepEqual(await Promise.all([...filtered, ...further]), Array(7).fill([1]))
  for (const id of others) change(registry, id, { suspect: true })
  assert.deepEqual(await reached('one'), [1, 2, 3])
  change(registry, first, { suspect: false })
  assert.deepEqual(await reached('one'), [1])
})
