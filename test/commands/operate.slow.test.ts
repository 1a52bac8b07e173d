/** Commands of operators: tokens, draining, requests to all nodes, and wrapping another program. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { hasConverged, stateOf } from '../e2e/support/cluster-view.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { NativeSession } from '../e2e/support/native-agent.ts'
import { FAST } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { type LocalNode, withCluster } from './nodes.ts'

test('a token can drain the node and revert it, is not shown in the list, and is rejected after it is revoked', () =>
  atBuiltDesk(async (desk) => {
    const file = desk.path('admin', 'tokens')
    const config = ['--set', `security.admin_token_file=${file}`]
    const unset = await desk.call(['token', 'list'])
    assert.deepEqual([unset.code, /no cluster key at/.test(unset.stderr)], [2, true])
    await withCluster(1, [...FAST, `security.admin_token_file=${file}`], async (cluster) => {
      const { url } = cluster.node(0)
      const drain = (token: string) => desk.call(['node', 'drain', '--registry', url, '--token', token])
      const minted = await desk.call(['token', 'mint', '--note', 'for the pager', '--quiet', ...config])
      assert.equal(minted.code, 0, minted.stderr)
      const spare = JSON.parse((await desk.call(['token', 'mint', '--json', '--file', file])).stdout)
      const token = minted.stdout.trim()
      const listed = await desk.call(['token', 'list', ...config])
      assert.match(listed.stdout, /^[0-9a-f]{8} +admin +\S+Z +for the pager$/m)
      assert.equal(listed.stdout.includes(token), false)

      assert.equal((await desk.call(['token', 'revoke', spare.id, ...config])).code, 5)
      assert.equal((await desk.call(['token', 'revoke', spare.id, ...config])).code, 3)
      assert.equal((await drain(spare.token)).code, 4)
      const drained = await drain(token)
      assert.equal(drained.code, 0, drained.stderr)
      const agent = new ZyndAgent('late')
      assert.equal((await agent.register(url)).status, 503)
      assert.equal((await desk.call(['node', 'drain', '--undo', '--registry', url, '--token', token])).code, 0)
      assert.equal((await agent.register(url)).status, 201)
    })
  }))

test('B4: with a token, an agent can register at a node that accepts no strangers', () =>
  atBuiltDesk(async (desk) => {
    const file = desk.path('tokens')
    const token = (await desk.call(['token', 'mint', '--quiet', '--file', file])).stdout.trim()
    const settings = [...FAST, `security.admin_token_file=${file}`, 'registration.policy=token']
    await withCluster(1, settings, async (cluster) => {
      const { url } = cluster.node(0)
      desk.environment.ROLLCALL_REGISTRY_URL = url
      await desk.call(['keys', 'new'])
      const profile = ['--name', 'member', '--url', 'http://127.0.0.1:5000']
      const rejected = await desk.call(['register', ...profile])
      assert.deepEqual(
        [rejected.code, /missing token.*scope register/.test(rejected.stderr)],
        [4, true],
        rejected.stderr,
      )
      const registered = await desk.call(['register', ...profile, '--token', token])
      assert.equal(registered.code, 0, registered.stderr)
      assert.equal((await desk.call(['deregister'])).code, 0)
      const developer = await desk.call(['developer', 'register', '--name', 'Ada', '--token', token])
      assert.equal(developer.code, 0, developer.stderr)
      // Ends once the agent is registered.
      const script = `const timer = setInterval(async () => {
        if ((await fetch('${url}/v1/entities/' + process.env.ROLLCALL_ENTITY_ID)).ok) clearInterval(timer)
      }, 50)`
      const command = ['--', process.execPath, '-e', script]
      const ran = await desk.run(['run', '--no-detect', '--check', 'none', ...profile, ...command], {
        ROLLCALL_ADMIN_TOKEN: token,
      })
      assert.equal(ran.code, 0, ran.stderr)
    })
  }))

test('node forget removes a dead node from the lists of the given nodes, and sends the token to no others', () =>
  atBuiltDesk(async (desk) => {
    const file = desk.path('tokens')
    const token = (await desk.call(['token', 'mint', '--quiet', '--file', file])).stdout.trim()
    await withCluster(3, [...FAST, `security.admin_token_file=${file}`], async (cluster) => {
      const [first, second, third] = [cluster.node(0), cluster.node(1), cluster.node(2)]
      await until(20_000, 'converged', () => hasConverged(first.url, 3))
      const forget = (name: string, ...nodes: readonly LocalNode[]) => {
        const registries = nodes.flatMap(({ url }) => ['--registry', url])
        return desk.call(['node', 'forget', name, ...registries], { ROLLCALL_ADMIN_TOKEN: token })
      }
      const early = await forget('node-2', first)
      assert.match(early.stderr, /node-2 is not dead; stop it first/)
      assert.equal((await forget('node-9', first)).code, 3)
      await third.stop()
      for (const { url } of [first, second])
        await until(30_000, 'dead', async () => (await stateOf(url, third.nodeId)) === 'dead')
      const alone = await forget('node-2', first)
      assert.deepEqual([alone.code, alone.stdout], [0, 'node-2 is no longer listed by node-0\n'], alone.stderr)
      assert.match(alone.stderr, /not asked: node-1; pass --registry URL/)
      assert.equal(await stateOf(second.url, third.nodeId), 'dead')
      const { code, stdout, stderr } = await forget('node-2', first, second)
      assert.deepEqual([code, stdout], [0, 'node-2 is no longer listed by node-0, node-1\n'], stderr)
      for (const { url } of [first, second]) assert.equal(await stateOf(url, third.nodeId), undefined)
    })
  }))

test('a ban removes an agent and is listed until it is lifted', () =>
  atBuiltDesk((desk) =>
    withCluster(1, FAST, async (cluster) => {
      const { url } = cluster.node(0)
      desk.environment.ROLLCALL_REGISTRY_URL = url
      const key = ['--set', `mesh.cluster_key_file=${cluster.keyFile}`]
      const agent = new ZyndAgent('banned')
      assert.equal((await agent.register(url)).status, 201)
      assert.equal((await desk.call(['ban', 'banned', ...key])).code, 0)
      assert.equal((await desk.call(['bans', '--quiet'])).stdout, `${agent.id}\n`)
      assert.equal((await agent.register(url)).status, 403)
      assert.equal((await desk.call(['unban', agent.id, ...key])).code, 0)
      assert.equal((await desk.call(['bans'])).stdout, 'nothing is banned\n')
    }),
  ))

test('info and search --all-nodes exit with 1 and name the nodes that differ', () =>
  atBuiltDesk((desk) =>
    withCluster(1, FAST, (other) =>
      // The public address of the second node leads to another cluster, which does not know the entity.
      withCluster(1, FAST, async (cluster) => {
        const first = cluster.node(0)
        await cluster.add([`http.public_url=${other.node(0).url}`])
        desk.environment.ROLLCALL_REGISTRY_URL = first.url
        const agent = new ZyndAgent('seen by some')
        await agent.register(first.url)
        await until(20_000, 'converged', () => hasConverged(first.url, 2))
        const info = await desk.call(['info', agent.id, '--all-nodes'])
        assert.match(info.stdout, /^node-1 +entity_not_found/m)
        assert.match(info.stdout, /^the nodes disagree: node-0 versus node-1$/m)
        assert.equal(info.code, 1)
        const search = await desk.call(['search', 'seen', '--status', 'any', '--all-nodes', '--json'])
        const { agree, summary } = JSON.parse(search.stdout)
        assert.deepEqual([search.code, agree, summary], [1, false, 'the nodes disagree: node-0 versus node-1'])
      }),
    ),
  ))

test('--all-nodes uses the given registry URLs for nodes whose public URL is unreachable from here', () =>
  atBuiltDesk((desk) =>
    withCluster(1, FAST, async (cluster) => {
      const first = cluster.node(0).url
      const { url: second } = await cluster.add([`http.public_url=http://127.0.0.1:${await freePort()}`])
      await until(20_000, 'converged', () => hasConverged(first, 2))
      const without = await desk.call(['ls', '--all-nodes'], { ROLLCALL_REGISTRY_URL: first })
      assert.match(without.stdout, /^one node answered; no answer from node-1$/m)
      const all = await desk.call(['ls', '--all-nodes'], { ROLLCALL_REGISTRY_URL: `${first},${second}` })
      assert.deepEqual([all.code, /^2 nodes agree$/m.test(all.stdout)], [0, true], all.stdout)
    }),
  ))

/** True if the newest beat is `seconds` after the registration. */
const beatsOf = async (url: string, id: string, seconds: number): Promise<boolean> => {
  const { registered_at: from, last_heartbeat: to } = await (await fetch(`${url}/v1/entities/${id}`)).json()
  return Date.parse(to) - Date.parse(from) > 1_000 * seconds
}

const hasPython = spawnSync('python3', ['--version']).status === 0

/** Returns the command of a web server. */
const webServer = (port: number): readonly string[] =>
  hasPython
    ? ['python3', '-m', 'http.server', String(port), '--bind', '127.0.0.1']
    : [
        process.execPath,
        '-e',
        `require('node:http').createServer((_, r) => r.end('here')).listen(${port}, '127.0.0.1')`,
      ]

test('run keeps an entity active while its command runs, forwards signals and returns the exit code', () =>
  atBuiltDesk((desk) =>
    withCluster(1, FAST, async (cluster) => {
      desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
      const id = (await desk.call(['keys', 'new', '--quiet'])).stdout.trim()
      const status = async (): Promise<string> => (await desk.call(['info', id, '--quiet'])).stdout.trim()
      const port = await freePort()
      const page = `http://127.0.0.1:${port}/`
      const running = desk.start(['run', '--name', 'files', '--url', page, '--', ...webServer(port)])
      await until(20_000, 'active', async () => (await status()) === 'active')
      const { value } = await until(10_000, 'the page', async () => (await fetch(page)).ok)
      assert.equal(value, true)
      // Longer than the threshold, so the entity would be inactive without beats.
      await until(30_000, 'beats', async () => beatsOf(cluster.node(0).url, id, 12))
      assert.equal(await status(), 'active')
      running.kill('SIGTERM')
      const ended = await running.ended
      assert.equal(ended.code, 128 + 15, ended.stderr)
      await assert.rejects(fetch(page), 'the web server has stopped')
      assert.equal(await status(), 'inactive')
    }),
  ))

test('C3: rollcall remove frees the capacity of entities that were deregistered, are silent or unused', () =>
  atBuiltDesk((desk) =>
    // The tombstone must not be purged before the command removes it.
    withCluster(2, [...FAST, 'tombstone.retention_seconds=3600'], async (cluster) => {
      const [first, second] = [cluster.node(0), cluster.node(1)]
      desk.environment.ROLLCALL_REGISTRY_URL = first.url
      const key = `mesh.cluster_key_file=${cluster.keyFile}`
      const remove = async (...args: readonly string[]) => {
        const { code, stdout, stderr } = await desk.call(['remove', ...args, '--json', '--set', key])
        assert.equal(code, 0, stderr)
        return JSON.parse(stdout).removed
      }
      const tombstones = async (): Promise<readonly { readonly entity_id: string }[]> =>
        (await (await fetch(`${second.url}/v1/tombstones`)).json()).tombstones
      const [gone, silent, unused] = [new ZyndAgent('gone'), new ZyndAgent('silent'), new ZyndAgent('unused')]
      for (const agent of [gone, silent, unused]) assert.equal((await agent.register(first.url)).status, 201)
      assert.equal((await gone.deregister(first.url)).status, 200)
      await until(10_000, 'the tombstone', async () => (await tombstones())[0]?.entity_id === gone.id)
      assert.equal(await remove('--deregistered', '--older-than', '1h'), 0)
      assert.equal(await remove('--deregistered', '--older-than', '0s'), 1)
      await until(10_000, 'no tombstone', async () => (await tombstones()).length === 0)

      const session = await NativeSession.open(second.url, [silent])
      await session.beat(silent)
      await session.socket.close()
      const status = async (agent: ZyndAgent) => (await fetch(`${first.url}/v1/entities/${agent.id}`)).status
      await until(30_000, 'removal after silence', async () => (await remove('--inactive', '--older-than', '1s')) === 1)
      await until(10_000, 'a certain answer', async () => (await status(silent)) !== 503)
      assert.deepEqual([await status(silent), await status(unused)], [404, 200])
      await remove('--unused', '--older-than', '0s')
      await until(10_000, 'removal of the unused one', async () => (await status(unused)) === 404)
    }),
  ))

test('remove --deregistered keeps nodes, developers, and entities that any node lists as registered', () =>
  atBuiltDesk(async (desk) => {
    const agent = new ZyndAgent('registered')
    const reported = ['zns:dev:00112233445566778899aabbccddeeff', agent.id]
    const liar = createServer(({ url = '' }, response) => {
      const ids = url.startsWith('/v1/tombstones') && !url.includes('after=') ? reported : []
      const tombstones = ids.sort().map((id) => ({ entity_id: id, deregistered_at: '2026-01-01T00:00:00.000Z' }))
      response.end(JSON.stringify({ tombstones, entities: [] }))
    }).listen(0, '127.0.0.1')
    await once(liar, 'listening')
    const { port } = liar.address() as AddressInfo
    try {
      await withCluster(1, FAST, async (cluster) => {
        const { url, nodeId } = cluster.node(0)
        reported.push(nodeId)
        await cluster.add([`http.public_url=http://127.0.0.1:${port}`])
        assert.equal((await agent.register(url)).status, 201)
        await until(20_000, 'converged', () => hasConverged(url, 2))
        const key = `mesh.cluster_key_file=${cluster.keyFile}`
        const args = ['--deregistered', '--older-than', '0s', '--registry', url, '--set', key, '--json']
        const { stdout, stderr } = await desk.call(['remove', ...args])
        assert.equal(JSON.parse(stdout).removed, 0, stderr)
        assert.equal((await fetch(`${url}/v1/entities/${agent.id}`)).status, 200)
      })
    } finally {
      liar.close()
    }
  }))

test('every command that needs a registry exits with 5 if it is unreachable', () =>
  atBuiltDesk(async (desk) => {
    desk.environment.ROLLCALL_REGISTRY_URL = `http://127.0.0.1:${await freePort()}`
    const id = (await desk.call(['keys', 'new', '--quiet'])).stdout.trim()
    const calls: readonly (readonly string[])[] = [
      ['node', 'status'],
      ['node', 'peers'],
      ['node', 'drain', '--token', 'rca_none'],
      ['register', '--name', 'weather', '--url', 'http://a'],
      ['update', id, '--set', 'summary=x'],
      ['deregister', id],
      ['search'],
      ['search', '--all-nodes'],
      ['info', id],
      ['info', id, '--all-nodes'],
      ['audit', 'verify'],
      ['backup', desk.path('copy'), '--online', '--token', 'rca_none'],
      ['developer', 'register', '--name', 'Ada'],
      ['developer', 'show'],
      ['handle', 'claim', 'ada-labs'],
      ['handle', 'release', 'ada-labs'],
      ['name', 'bind', id, 'weather'],
      ['name', 'release', 'ada-labs/weather'],
      ['resolve', 'ada-labs/weather'],
    ]
    // Each command waits between its tries, so they run at once.
    const ended = await Promise.all(calls.map((args) => desk.call([...args, '--json'])))
    for (const [at, args] of calls.entries()) {
      const { code, stderr } = ended[at]
      assert.equal(code, 5, `${args.join(' ')}: ${stderr}`)
      assert.equal(JSON.parse(stderr).error, 'unreachable', args.join(' '))
    }
  }))
