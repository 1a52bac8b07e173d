/** Tests the commands for developers, handles and names. */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { formatKeyFile, keyPairOf } from '@rollcall/identity/node'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { getDeveloper, postDeveloper } from '../zynd/support/developers.ts'
import { Key } from '../zynd/support/keys.ts'
import { Cluster } from './support/node-process.ts'
import { until } from './support/wait.ts'

let cluster: Cluster
before(async () => {
  cluster = await Cluster.start(2)
})
after(() => cluster.stop())

const ok = async (desk: Desk, ...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await desk.call(args)
  assert.equal(code, 0, stderr)
  return stdout.trim()
}

test('N1, N3: a developer can register, claim a handle and bind a name that another node resolves, and release both', () =>
  atBuiltDesk(async (desk) => {
    const [here, there] = [cluster.node(0).url, cluster.node(1).url]
    desk.environment.ROLLCALL_REGISTRY_URL = here
    await ok(desk, 'keys', 'new')
    const developer = desk.path('.rollcall', 'key.json')
    const entity = desk.path('entity.json')
    const id = await ok(desk, 'keys', 'derive', '--index', '1', '--out', entity, '--quiet')
    const developerId = await ok(desk, 'developer', 'register', '--name', 'Ada', '--quiet')
    assert.match(developerId, /^zns:dev:/)
    await ok(desk, 'handle', 'claim', 'ada-labs')
    const shown = JSON.parse(await ok(desk, 'developer', 'show', '--json'))
    assert.deepEqual([shown.developer_id, shown.name, shown.dev_handle], [developerId, 'Ada', 'ada-labs'])

    const vouched = ['--key', entity, '--developer-key', developer]
    await ok(desk, 'register', '--name', 'Weather', '--url', 'http://127.0.0.1:5000', ...vouched)
    const fqan = await ok(desk, 'name', 'bind', id, 'weather', '--quiet')
    assert.match(fqan, /\/ada-labs\/weather$/)
    const resolved = (): Promise<{ code: number | null; stdout: string }> =>
      desk.call(['resolve', 'ada-labs/weather', '--quiet', '--registry', there])
    await until(10_000, 'the other node', async () => (await resolved()).stdout === `${id}\n`)
    const forPeople = await ok(desk, 'resolve', 'ada-labs/weather')
    assert.match(forPeople, /^service +ada-labs\/weather$/m)
    assert.doesNotMatch(forPeople, /fqan|entity/)

    const stranger = desk.path('stranger.json')
    await ok(desk, 'keys', 'new', '--key', stranger)
    assert.equal((await desk.call(['name', 'release', fqan, '--key', stranger])).code, 4)
    await ok(desk, 'name', 'release', fqan)
    assert.equal((await desk.call(['resolve', fqan])).code, 3)
    await ok(desk, 'handle', 'release', 'ada-labs')
    assert.equal((await desk.call(['handle', 'claim', 'NO'])).code, 4)
    assert.equal((await desk.call(['resolve', 'nonsense'])).code, 2)
  }))

test("a developer of Zynd's login is told the command that gives it a handle", () =>
  atBuiltDesk(async (desk) => {
    const key = new Key('from the login')
    desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
    desk.environment.ROLLCALL_KEY = desk.path('developer.json')
    writeFileSync(desk.path('developer.json'), formatKeyFile(keyPairOf(key.seed)), { mode: 0o600 })
    assert.equal((await postDeveloper(cluster.node(0).url, key, { name: 'Logged in' })).status, 201)
    const { stderr } = await desk.call(['handle', 'claim', 'logged-in'])
    assert.match(stderr, /rollcall developer register --name NAME --handle HANDLE/)
    await desk.call(['developer', 'register', '--name', 'Logged in', '--handle', 'logged-in'])
    assert.equal((await getDeveloper(cluster.node(0).url, key)).body.dev_handle, 'logged-in')
  }))
