/** A limit on the size of its files makes every write of a real node fail, as a full disk does. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { ManyServers } from './support/many-servers.ts'
import { Cluster } from './support/node-process.ts'
import { runPython, withoutPython } from './support/python-sources.ts'
import { until } from './support/wait.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const skip = spawnSync('prlimit', ['--version']).status === 0 ? false : 'needs prlimit to limit the size of files'

const limitFiles = ({ pid }, size) => execFileSync('prlimit', ['--pid', String(pid), `--fsize=${size}:unlimited`])

const onFullDisk = async (node, work) => {
  limitFiles(node, 0)
  try {
    return await work()
  } finally {
    limitFiles(node, 'unlimited')
    await node.ready()
  }
}

test('L9: writes to a node whose disk is full', { skip }, (t) =>
  atDesk(async (desk) => {
    const receiver = await new ManyServers().start()
    t.after(() => receiver.stop())
    const cluster = await Cluster.start(1, [`alerts.webhook_url=${receiver.url}/mcp/alerts`])
    t.after(() => cluster.stop())
    const node = cluster.node(0)
    desk.environment.ROLLCALL_REGISTRY_URL = node.url
    const asOperator = ['--data', node.dataDir, '--set', `mesh.cluster_key_file=${cluster.keyFile}`]
    const command = async (...words) => {
      const { code, stdout, stderr } = await desk.call(words)
      return { code, text: stdout + stderr }
    }
    const has = async (path) => (await call(node.url + path)).status === 200
    const fieldsOf = ({ name }) => ({ name, entity_url: 'http://agent.invalid' })

    /** Returns true if the answer announces the change. A write of the node itself may have found the failure first. */
    const isPending = (text) => {
      assert.match(text, /the disk of this node is full/)
      assert.ok(!text.includes(node.dataDir), text)
      // `team create` reads before it writes, and then already that request fails.
      assert.notEqual(/may still be applied/.test(text), /was not applied|node_not_ready/.test(text), text)
      return /may still be applied/.test(text)
    }

    await t.test('a route names the disk, and no answer has a path of the machine', async () => {
      const [first, second] = [new ZyndAgent('first'), new ZyndAgent('second')]
      const answers = await onFullDisk(node, async () => [
        await first.register(node.url),
        await second.register(node.url),
        ...(await Promise.all(['/health', '/ready', '/v1/search', '/v1/cluster'].map((path) => call(node.url + path)))),
      ])
      const texts = answers.map(({ body }) => JSON.stringify(body))
      assert.equal(answers[0].status, isPending(texts[0]) ? 504 : 503)
      assert.deepEqual([answers[1].status, isPending(texts[1])], [503, false])
      for (const text of texts) assert.ok(!text.includes(node.dataDir), text)
      assert.equal(await has(`/v1/entities/${first.id}`), isPending(texts[0]))
      assert.equal(await has(`/v1/entities/${second.id}`), false)
    })

    await t.test('the command names the disk, also for a decision of the operator', async () => {
      const agent = await onFullDisk(node, () => command('register', '--name', 'own', '--url', 'http://own.invalid'))
      assert.equal(agent.code, 5)
      assert.equal(await has('/v1/services/own'), isPending(agent.text))
      const teams = await onFullDisk(node, async () => ({
        early: await command('team', 'create', 'early', ...asOperator),
        late: await command('ban', new ZyndAgent('banned').id, ...asOperator),
      }))
      assert.equal((await command('team', 'list')).text.includes('early'), isPending(teams.early.text))
      assert.equal(isPending(teams.late.text), false)
    })

    await t.test('a mute that is not stored is not reported as done', async () => {
      const token = await command('token', 'mint', '--cluster', '--scope', 'admin', '--quiet', ...asOperator)
      const mute = () => command('alerts', 'mute', node.name, '--for', '1h', '--token', token.text.split('\n')[0])
      const { code, text } = await onFullDisk(node, mute)
      assert.equal(code, 5, text)
      assert.match(text, /the disk of this node is full.* in effect/)
      await until(30_000, 'a stored mute', async () => (await mute()).code === 0)
    })

    await t.test('a client goes on to the next node, and what was acknowledged survives a crash', async () => {
      const other = await cluster.add()
      await other.ready()
      const agent = new ZyndAgent('moved')
      const client = new RollcallClient({ registries: [node.url, other.url], signer: agent.signer })
      await onFullDisk(node, async () => {
        assert.equal((await client.register(fieldsOf(agent))).entity_id, agent.id)
        await Promise.all([node.kill(), other.kill()])
        await Promise.all([node.start(), other.start()])
      })
      await until(30_000, 'the entity', () => has(`/v1/entities/${agent.id}`))
    })
  }),
)

test('the Python client reports a write that may still be applied, whichever node it asks first', {
  skip: withoutPython,
}, async (t) => {
  const server = createServer(({ url }, response) => {
    const [status, error] = url.startsWith('/waits/') ? [504, 'timeout'] : [503, 'storage_unavailable']
    response.writeHead(status).end(JSON.stringify({ error, message: 'the disk is full', request_id: 'r' }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const program = `
urls = [os.environ["URL"] + path for path in ("/rejects", "/waits")]
for order in (urls, urls[::-1]):
    print(outcome(lambda: Client(order, Key.generate()).register(name="a", entity_url="http://a.invalid")))`
  const printed = await runPython(program, { URL: `http://127.0.0.1:${server.address().port}` })
  assert.deepEqual(printed.match(/^\w+/gm), ['timeout', 'timeout'], printed)
})
