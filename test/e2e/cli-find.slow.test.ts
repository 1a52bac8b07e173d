/** Commands find entities by name and by the start of the id, and use the entity of the current key by default. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { Cluster } from './support/node-process.ts'

let cluster: Cluster

before(async () => {
  // With the default clock skew, because commands start slowly on a busy machine.
  cluster = await Cluster.start(1, [])
})

after(() => cluster.stop())

/** Registers an entity with a new key in the file `key`. Returns its id. */
const register = async (desk: Desk, name: string, key: string, ...options: readonly string[]): Promise<string> => {
  const keyed = ['--quiet', '--key', desk.path(key)]
  await desk.call(['keys', 'new', ...keyed])
  const { code, stdout, stderr } = await desk.call([
    ...['register', ...keyed, '--name', name, '--url', 'http://127.0.0.1:5000'],
    ...options,
  ])
  assert.equal(code, 0, stderr)
  return stdout.trim()
}

const atCluster = (work: (desk: Desk) => Promise<void>): Promise<void> =>
  atBuiltDesk((desk) => {
    desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
    return work(desk)
  })

const idIn = async (desk: Desk, ...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await desk.call([...args, '--json'])
  assert.equal(code, 0, stderr)
  return JSON.parse(stdout).entity_id
}

test('an entity is found by its name, its id and the start of its id', () =>
  atCluster(async (desk) => {
    const agent = await register(desk, 'Train times', 'agent.json')
    const service = await register(desk, 'platforms', 'service.json', '--type', 'service')
    for (const text of ['train times', agent, agent.slice(0, 16), agent.slice(4, 16)]) {
      assert.equal(await idIn(desk, 'info', text), agent, text)
    }
    for (const text of ['platforms', service.slice(0, 20), service.slice(8, 20).toUpperCase()]) {
      assert.equal(await idIn(desk, 'info', text), service, text)
    }
    const updated = ['update', 'train times', '--set', 'summary=On time', '--key', desk.path('agent.json')]
    assert.equal(await idIn(desk, ...updated), agent)
  }))

test('where one entity is needed, an ambiguous name exits with 2 and lists the entities with their ids', () =>
  atCluster(async (desk) => {
    const ids = [await register(desk, 'twins', 'one.json'), await register(desk, 'Twins', 'two.json')]
    assert.equal(JSON.parse((await desk.call(['info', 'twins', '--json'])).stdout).instances_total, 2)
    const asText = await desk.call(['info', 'twins', '--all-nodes'])
    assert.equal(asText.code, 2)
    assert.match(asText.stderr, /^rollcall: ambiguous: 2 instances match twins: pass the id, or more of it\.$/m)
    for (const id of ids) assert.match(asText.stderr, new RegExp(`^ {2}${id} {2}not running {2}twins {2}http:`, 'im'))
    const { error, candidates } = JSON.parse((await desk.call(['info', 'twins', '--all-nodes', '--json'])).stderr)
    assert.equal(error, 'ambiguous')
    assert.deepEqual(candidates.map(({ entity_id }: { entity_id: string }) => entity_id).sort(), ids.sort())
  }))

test('an unknown name exits with 3 and suggests a search', () =>
  atCluster(async (desk) => {
    const { code, stderr } = await desk.call(['info', 'beefcafe'])
    assert.equal(code, 3)
    assert.match(stderr, /^rollcall: entity_not_found: nothing has .* beefcafe; .* `rollcall search beefcafe /m)
  }))

test('a mistyped name exits with 3 and suggests the right one', () =>
  atCluster(async (desk) => {
    await register(desk, 'inventory', 'inventory.json')
    await register(desk, 'order-audit', 'audit.json')
    await register(desk, 'memory', 'memory.json')
    for (const [command, typed, meant] of [
      ['info', 'memroy', 'memory'],
      ['call', 'inventry', 'inventory'],
      ['info', 'order-audti', 'order-audit'],
      ['tools', 'inventor', 'inventory'],
    ]) {
      const { code, stderr } = await desk.call([command, typed])
      assert.equal(code, 3)
      assert.match(
        stderr,
        new RegExp(`^rollcall: entity_not_found: .* ${typed}; did you mean "${meant}"\\? If not`, 'm'),
      )
    }
    const { code, stderr } = await desk.call(['resolve', 'memroy'])
    assert.equal(code, 2)
    assert.match(stderr, /no service has the name memroy; did you mean "memory"\?/)
  }))

test('a mistyped TEAM/NAME suggests the right one, whichever part is wrong', () =>
  atCluster(async (desk) => {
    for (const line of [
      'keys new',
      'developer register --name Kettles',
      'handle claim kettles',
      'service create checkout',
    ]) {
      const { code, stderr } = await desk.call(line.split(' '))
      assert.equal(code, 0, stderr)
    }
    for (const [command, typed, message] of [
      ['info', 'kettles/chekout', 'no service has the name kettles/chekout; did you mean "kettles/checkout"?'],
      ['resolve', 'ketles/checkout', 'no team has the name ketles; did you mean "kettles/checkout"?'],

      ['info', 'kettles/checks', 'no service has the name kettles/checks.'],
      ['info', 'bottle/checkout', 'no team has the name bottle.'],
    ]) {
      const { code, stderr } = await desk.call([command, typed])
      assert.equal(code, 3)
      assert.ok(stderr.includes(`rollcall: not_found: ${message} `), stderr)
    }
    assert.match((await desk.call(['deregister', 'checkout'])).stderr, /nothing has the name or id checkout; it may/)
  }))

test('a wrong path in the URL of a node is not taken for an unknown name', () =>
  atCluster(async (desk) => {
    const { stderr } = await desk.call(['resolve', 'shop/checkout', '--registry', `${cluster.node(0).url}/mcp`])
    assert.match(stderr, /no such path/)
  }))

test('without an entity, commands use the agent or service of the current key', () =>
  atCluster(async (desk) => {
    for (const type of ['agent', 'service']) {
      const key = desk.path(`${type}.json`)
      const id = await register(desk, `own ${type}`, `${type}.json`, '--type', type)
      assert.equal(await idIn(desk, 'info', '--key', key), id)
      assert.equal(await idIn(desk, 'update', '--set', 'summary=Mine', '--key', key), id)
      assert.equal(await idIn(desk, 'deregister', '--key', key), id)
    }
    const unregistered = await desk.call(['info', '--key', desk.path('agent.json')])
    assert.deepEqual([unregistered.code, /entity_deregistered/.test(unregistered.stderr)], [3, true])
  }))
