/** Agents on the Python SDKs of A2A and of Zynd, unchanged, each made callable with one `rollcall run`. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { startAgent, taskOf } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { Desk, Running } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { ROLLCALL } from '../e2e/support/node-process.ts'
import { pypiProgram } from '../pypi/install.ts'
import { Key } from '../zynd/support/keys.ts'

const { cluster, a, b, payments, support, listed, editor, atEnd } = await company([])
const model = await editor(support)
mkdirSync(join(cluster.folder, 'desk'))
const desk = new Desk(join(cluster.folder, 'desk'))
desk.environment.ROLLCALL_REGISTRY_URL = a.url
atEnd(() => desk.clear())

const run = (name, url, more, variables) =>
  desk.start(['run', '--name', name, '--url', url, '--callable', ...more], { ROLLCALL_TOKEN: payments, ...variables })
const callable = (id) =>
  eventually(id, async () => (await model.use('describe_tool', { id })).structuredContent?.callable)

const converse = async (id) => {
  await callable(id)
  const question = await model.call(id, { message: 'Good morning' })
  assert.deepEqual([question.content[0].text, taskOf(question).state], ['Formal or informal?', 'input_required'])
  const result = await model.call(id, { task: taskOf(question).task, message: 'formal' })
  assert.deepEqual([result.content[0].text, taskOf(result).state], ['Bonjour (formal)', 'completed'])
  const { task } = taskOf(await model.call(id, { message: 'Good night' }))
  assert.equal(taskOf(await model.call(id, { task, cancel: true })).state, 'canceled')
}

test("an agent on A2A's SDK for Python finishes a task, over JSON-RPC and over HTTP+JSON", async (t) => {
  const python = await pypiProgram('a2a-sdk')
  if ('missing' in python) return t.skip(python.missing)
  const script = fileURLToPath(new URL('support/a2a_agent.py', import.meta.url))
  for (const [name, binding] of Object.entries({ 'over-rpc': 'JSONRPC', 'over-rest': 'HTTP+JSON' })) {
    const port = await freePort()
    run(name, `http://127.0.0.1:${port}`, ['--', python.program, script, `${port}`, binding])
    await converse(`${name}:translate`)
  }
})

const ZYND_AGENT = `
import os, threading
from zyndai_agent import AgentConfig, AgentPayload, ZyndAIAgent, resolve_registry_url

# The SDK writes its card into the current folder.
os.chdir(os.environ["HOME"])

def translate(message, task):
    print("started", flush=True)
    return f"Bonjour ({task.ask('Formal or informal?').message.content})"

class Greeting(AgentPayload):
    dialect: str = ""

agent = ZyndAIAgent(AgentConfig(
    name="interpreter", description="Interprets greetings.", registry_url=resolve_registry_url(),
    server_host="127.0.0.1", server_port=int(os.environ["PORT"])), payload_model=Greeting)
agent.on_message(translate)
agent.start()
threading.Event().wait()
`

test("R14: an agent on Zynd's SDK for Python finishes a task, and only its key makes its two entries one", async (t) => {
  const found = await pypiProgram('zynd')
  if ('missing' in found) return t.skip(found.missing)
  const keys = {
    developer: new Key('developer of the interpreter'),
    agent: new Key('interpreter'),
    other: new Key('other'),
  }
  for (const [name, { seed, publicBytes }] of Object.entries(keys))
    writeFileSync(
      desk.path(name),
      JSON.stringify({ public_key: publicBytes.toString('base64'), private_key: seed.toString('base64') }),
    )
  const PORT = String(await freePort())
  const url = `http://127.0.0.1:${PORT}`
  const env = {
    ...desk.environment,
    ...{ PORT, ZYND_REGISTRY_URL: a.url, PYTHONUTF8: '1' },
    ...{ ZYND_AGENT_KEYPAIR_PATH: desk.path('agent'), ZYND_DEVELOPER_KEYPAIR_PATH: desk.path('developer') },
  }
  const agent = new Running(spawn(found.program, ['-c', ZYND_AGENT], { env }))
  t.after(() => agent.kill('SIGKILL'))
  await eventually(
    'its own heartbeat',
    async () => (await (await fetch(`${b.url}/v1/entities/${keys.agent.agentId}`)).json()).status === 'active',
  )
  // The agent has registered first, so its own entry has the bare name.
  run('interpreter', url, [], env)
  await converse('payments/interpreter:interpreter')
  assert.match(JSON.stringify(await model.use('describe_tool', { id: 'payments/interpreter:interpreter' })), /dialect/)
  const search = async () => (await model.use('search_agents', { query: 'interpreter greetings' })).structuredContent
  const { agents, total } = await search()
  assert.deepEqual([agents.map(({ service }) => service), total], [['payments/interpreter'], 1])
  const { tools } = JSON.parse((await model.use('find_tools', { query: 'interpret greetings' })).content[0].text)
  assert.equal(tools.filter(({ id }) => id.includes('interpreter')).length, 1)
  const asked = await desk.call(['call', 'interpreter', 'Good morning'], { ROLLCALL_TOKEN: support })
  assert.equal(asked.stdout, 'Formal or informal?\n', asked.stderr)

  const rival = run('borrowed', url, ['--agent-key', desk.path('other')], { ROLLCALL_TOKEN: support })
  await rival.printed(/also registers itself, so models find it twice/)
  await listed('borrowed')
  await eventually('both in a search', async () => {
    const found = (await search()).agents.map(({ service }) => service)
    return found.sort().join() === 'payments/interpreter,support/borrowed'
  })
  agent.kill('SIGKILL')
  assert.equal((await agent.ended).stdout.match(/^started$/gm).length, 3, 'an answer starts nothing')
})

test('the command prints progress and the answer, and says how to answer a question', async () => {
  const agent = await startAgent()
  atEnd(agent.close)
  run('translator', agent.url, [])
  await callable('translator:proofread')
  const environment = { ROLLCALL_TOKEN: support }
  const call = (...words) => desk.call(['call', 'translator', ...words], environment)
  const plain = await call('Good morning', '--data', '{"to":"fr"}')
  assert.deepEqual([plain.code, plain.stdout, plain.stderr], [0, 'Bonjour (Good morning)\n', 'reading\nwriting\n'])
  assert.deepEqual(agent.ran[0].parts[1], { data: { to: 'fr' } })
  assert.equal((await call('proofread', '--data', '{"message":"hi"}')).stdout, 'Bonjour (hi)\n')
  assert.equal((await desk.call(['call', 'translator:proofread', 'hi'], environment)).stdout, 'Bonjour (hi)\n')
  const question = await call('which?')
  const [, task] = /`--task (\w+)`/.exec(question.stderr)
  assert.deepEqual([question.code, question.stdout], [1, 'Formal or informal?\n'])
  assert.equal((await call('formal', '--task', task)).stdout, 'Bonjour (formal)\n')
  const failed = await call('fail')
  assert.deepEqual([failed.code, failed.stdout], [1, 'I know no Klingon\n'])
  assert.equal(JSON.parse((await call('/.well-known/agent-card.json')).stdout).version, '2.0.0')
  assert.equal(JSON.parse((await call('/rpc', '--data', '{}')).stdout).jsonrpc, '2.0')
  const [open] = /task_\w+/.exec((await call('which?')).stderr)
  assert.deepEqual([(await call('--task', open, '--cancel')).code, agent.canceled.length], [0, 1])
  const waiting = desk.start(['call', 'translator', 'hold'], environment)
  await waiting.printed(/reading/)
  waiting.kill('SIGINT')
  await eventually('the cancellation', () => agent.canceled.length === 2)
})

test('at a terminal, the command asks the question of the agent', async (t) => {
  const agent = await startAgent()
  atEnd(agent.close)
  run('asker', agent.url, [])
  await callable('asker:proofread')
  const env = { ...desk.environment, ROLLCALL_TOKEN: support, NODE: process.execPath, ROLLCALL }
  const terminal = new Running(
    spawn('script', ['-qec', 'exec "$NODE" "$ROLLCALL" call asker which?', '/dev/null'], { env }),
  )
  t.after(() => terminal.kill('SIGKILL'))
  await terminal.printed(/Formal or informal\?[^>]*> /, 60_000)
  terminal.child.stdin.write('formal\r')
  const { code, stdout } = await terminal.ended
  assert.deepEqual([code, /Bonjour \(formal\)/.test(stdout)], [0, true], stdout)
})
