/** Commands that follow an agent: its history, results that repeat after a change, and its first heartbeat. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { Cluster } from './support/node-process.ts'

let cluster: Cluster

before(async () => {
  // With the default clock skew, because commands start slowly on a busy machine.
  cluster = await Cluster.start(1, [])
})

after(() => cluster.stop())

/** Runs `work` with a new key and the id of its registered agent. */
const asAgent = (name: string, work: (desk: Desk, id: string) => Promise<void>): Promise<void> =>
  atBuiltDesk(async (desk) => {
    desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
    await desk.call(['keys', 'new'])
    const { code, stdout, stderr } = await desk.call([
      'register',
      '--name',
      name,
      '--url',
      cluster.node(0).url,
      '--quiet',
    ])
    assert.equal(code, 0, stderr)
    await work(desk, stdout.trim())
  })

test('update changes only the given fields', () =>
  asAgent('fields', async (desk) => {
    await desk.call(['update', '--summary', 'Old', '--tags', 'a,b'])
    const { stdout } = await desk.call(['update', '--summary', 'New', '--category', 'demo', '--json'])
    const { name, summary, category, tags } = JSON.parse(stdout)
    assert.deepEqual([name, summary, category, tags], ['fields', 'New', 'demo', ['a', 'b']])
  }))

test('update changes the protocol and keeps the other capabilities', () =>
  asAgent('protocol', async (desk) => {
    await desk.call(['update', '--set', 'capability_summary={"skills":["plan"],"protocols":["http"]}'])
    const { stdout, stderr } = await desk.call(['update', '--protocol', 'a2a', '--json'])
    assert.deepEqual(JSON.parse(stdout || stderr).capability_summary, { skills: ['plan'], protocols: ['a2a'] })
  }))

test('run reports the first heartbeat, and tells its command the id and the name', () =>
  asAgent('named', async (desk, id) => {
    const running = desk.start(['run', '--', 'sh', '-c', 'echo "$ROLLCALL_ENTITY_ID $ROLLCALL_NAME"; exec sleep 60'])
    const { url } = cluster.node(0)
    await running.printed(
      new RegExp(`^named is running: ${id} on node-0 at ${url}, first heartbeat \\d\\d:\\d\\d:\\d\\d$`, 'm'),
    )
    running.kill('SIGTERM')
    assert.equal((await running.ended).stdout, `${id} named\n`)

    const history = await desk.call(['history'])
    assert.match(history.stdout, /^registered .*\nrunning .*\nstopped since \S+ \(\d+ s\)\n$/)
    const { entity_id, timeline } = JSON.parse((await desk.call(['history', 'named', '--json'])).stdout)
    assert.deepEqual([entity_id, timeline.at(-1).reason], [id, 'goodbye'])
  }))

test('--watch prints one block per change and exits with 0 when stopped', () =>
  asAgent('observed', async (desk, id) => {
    const info = desk.start(['info', '--watch'])
    const list = desk.start(['ls', 'observed', '--status', 'any', '--watch', '--json'])
    const status = desk.start(['status', '--watch', '--quiet'])
    await Promise.all([info.printed(/^name +observed$/m), list.printed(new RegExp(id)), status.printed(/^converged$/m)])
    await desk.call(['update', '--category', 'demo'])
    await Promise.all([info.printed(/^category +demo$/m), list.printed(/"category":"demo"/)])
    for (const watching of [info, list, status]) watching.kill('SIGINT')
    const ended = await Promise.all([info.ended, list.ended, status.ended])
    assert.deepEqual(
      ended.map(({ code }) => code),
      [0, 0, 0],
    )
    assert.equal(info.stdout.split('\n\n').length, 2)
    assert.equal(list.stdout.trim().split('\n').length, 2)
    assert.equal(status.stdout, 'converged\n')
  }))

test('run --check sends heartbeats only while the endpoint answers', () =>
  asAgent('checked', async (desk, id) => {
    let status = 503
    const server = createServer((_, response) => response.writeHead(status).end())
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    const address = server.address()
    const url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}/health`
    try {
      const running = desk.start(['run', '--check', url])
      await running.printed(/^no heartbeats until the endpoint answers: \S+ answered 503$/m)
      const shown = async () => (await fetch(`${cluster.node(0).url}/v1/entities/${id}`)).json()
      assert.equal((await shown()).status, 'inactive')
      status = 200
      await running.printed(/^checked is running/m)
      assert.deepEqual((await shown()).health, { check: 'ok' })
      running.kill('SIGTERM')
      await running.ended
    } finally {
      server.close()
    }
  }))
