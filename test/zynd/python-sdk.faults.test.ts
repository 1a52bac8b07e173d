/** Zynd's Python SDK itself, unmodified, against a node with the default settings for heartbeats. */

import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, DEFAULT_ACCESS, ROLLCALL } from '../e2e/support/node-process.ts'
import { until, within } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'
import { fetchCall } from './support/http.ts'
import { Key } from './support/keys.ts'

const AGENT = `
import os, threading
from zyndai_agent import AgentConfig, ZyndAIAgent, resolve_registry_url

agent = ZyndAIAgent(AgentConfig(
    name="Größe 🤖", description="Counts.", tags=["numbers"], keypair_path=os.environ["KEY"],
    registry_url=resolve_registry_url(), server_host="127.0.0.1", server_port=int(os.environ["PORT"])))
agent.on_message(lambda message, task: "counted")
agent.start()
threading.Event().wait()
`

/** Finds the agent at the node and sends a signed message to the address to which the MCP server delivers replies. */
const CALLER = `
import os
from zyndai_agent import A2AClient, SearchAndDiscoveryManager, generate_keypair

registry = SearchAndDiscoveryManager(os.environ["ZYND_REGISTRY_URL"])
[found] = registry.search_agents_by_keyword("numbers")
record = registry.get_agent_by_id(found["entity_id"])
caller = generate_keypair()
print(A2AClient(caller, caller.entity_id).ask(record["entity_url"] + "/a2a/v1", "How many?"))
`

const found = await pypiProgram('zynd')
const skip = 'missing' in found ? found.missing : false
const python = 'program' in found ? found.program : ''

const keyFile = ({ seed, publicBytes }: Key): string =>
  JSON.stringify({ public_key: publicBytes.toString('base64'), private_key: seed.toString('base64') })

test('Z5-start, Z4.1-post, Z4.1-diff, Z4.6-reply, Z6.1-frame, Z8-verify: the SDK from PyPI registers, beats, shows its card, answers a caller and starts again', {
  skip,
}, async (t) => {
  const cluster = await Cluster.start(1, ['cards.allow_private_addresses=true'])
  t.after(() => cluster.stop())
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-python-'))
  t.after(() => rm(folder, { recursive: true }))
  const [developer, entity] = [new Key('python developer'), new Key('python entity')]
  await writeFile(join(folder, 'developer.json'), keyFile(developer))
  await writeFile(join(folder, 'entity.json'), keyFile(entity))
  const env = {
    ...process.env,
    HOME: folder,
    KEY: join(folder, 'entity.json'),
    ZYND_DEVELOPER_KEYPAIR_PATH: join(folder, 'developer.json'),
    ZYND_REGISTRY_URL: cluster.node(0).url,
    PORT: String(await freePort()),
    PYTHONUNBUFFERED: '1',
    PYTHONUTF8: '1',
  }
  const url = `${env.ZYND_REGISTRY_URL}/v1/entities/${entity.agentId}`
  let child: ChildProcess | undefined
  t.after(() => child?.kill('SIGKILL'))

  /** Runs the agent until it says that its heartbeat is connected; returns what it printed. */
  const start = async (): Promise<() => string> => {
    let printed = ''
    child = spawn(python, ['-c', AGENT], { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text) => (printed += text))
    await until(30_000, 'a connected heartbeat', async () => /connected \(interval/.test(printed)).catch((error) =>
      assert.fail(`${error}\n${printed}`),
    )
    return () => printed
  }

  await start()
  await until(5_000, 'active', async () => (await fetchCall(url)).body.status === 'active')
  const { body } = await fetchCall(url)
  assert.deepEqual([body.name, body.developer_id], ['Größe 🤖', developer.developerId])
  const card = await fetchCall(`${url}/card`)
  assert.deepEqual([card.status, card.headers.get('x-card-signature')], [200, 'verified'], card.text)
  const answer = await within(30_000, 'an answer', promisify(execFile)(python, ['-c', CALLER], { cwd: folder, env }))
  assert.equal(answer.stdout.trim(), 'counted')

  const ended = once(child ?? assert.fail(), 'exit')
  child?.kill('SIGKILL')
  await within(5_000, 'the end of the agent', ended)
  const printed = await start()
  assert.match(printed(), /no changes — skipping update/)

  // P1: at a private node, the SDK cannot see that it is registered. It gets 404, then 409, and updates.
  const closed = await cluster.add({ settings: ['access.read=token'] })
  await closed.ready()
  env.ZYND_REGISTRY_URL = closed.url
  const startAgain = async (): Promise<string> => {
    child?.kill('SIGKILL')
    await within(5_000, 'the end of the agent', once(child ?? assert.fail(), 'exit'))
    return (await start())()
  }
  assert.match(await startAgain(), /updated/i)
  const newcomer = new Key('python newcomer')
  await writeFile(env.KEY, keyFile(newcomer))
  await writeFile(env.ZYND_DEVELOPER_KEYPAIR_PATH, keyFile(new Key('python second developer')))
  await startAgain()
  const path = `/v1/entities/${newcomer.agentId}`
  await until(5_000, 'active', async () => (await fetchCall(cluster.node(0).url + path)).body.status === 'active')
  assert.equal((await fetchCall(closed.url + path)).status, 404)

  // P11: at a node without settings, the SDK gets in by the URL that `token mint` prints.
  const plain = await cluster.add({ settings: [...DEFAULT_ACCESS, 'cards.allow_private_addresses=true'] })
  await plain.ready()
  const mint = ['token', 'mint', '--cluster', '--scope', 'search,register', '--data', dirname(cluster.keyFile)]
  const { stderr } = await promisify(execFile)(process.execPath, [ROLLCALL, ...mint, '--registry', plain.url], { env })
  env.ZYND_REGISTRY_URL = /ZYND_REGISTRY_URL=(\S+)/.exec(stderr)?.[1] ?? assert.fail(stderr)
  const invited = new Key('python invited')
  await writeFile(env.KEY, keyFile(invited))
  await startAgain()
  const own = `${env.ZYND_REGISTRY_URL}/v1/entities/${invited.agentId}`
  await until(5_000, 'active', async () => (await fetchCall(own)).body.status === 'active')
  const ownCard = await fetchCall(`${own}/card`)
  assert.deepEqual([ownCard.status, ownCard.text.includes('rcc_')], [200, false])
  assert.match(await startAgain(), /no changes — skipping update/)
  const caller = CALLER.replace('[found] =', '[found, *_] =')
  assert.equal((await promisify(execFile)(python, ['-c', caller], { cwd: folder, env })).stdout.trim(), 'counted')
})
