import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { Refused } from '@rollcall/upstream'
import { AgentTasks } from '../src/agents/tasks.ts'
import { updateIn } from '../src/agents/updates.ts'
import { noLogin, offline } from '../src/failures.ts'
import { TaskIds } from '../src/tasks/task-ids.ts'

const INSTANCE = `zns:${'a'.repeat(32)}`
const [WORKING, COMPLETED, INPUT_REQUIRED] = [2, 3, 6]

/** Tasks at an agent whose answer to a message is a task in the state that the message names. */
const newTasks = () => {
  const [clock, sent] = [new ManualClock(), []]
  const taskOf = (state) => updateIn({ id: `${state}`, status: { state } })
  const client = {
    async *send({ parts: [{ text }] }) {
      sent.push(text)
      yield taskOf(Number(text))
    },
    get: async (id) => taskOf(Number(id)),
  }
  const tasks = new AgentTasks(new TaskIds(INSTANCE, new Uint8Array(32), () => ''), clock)
  const wait = { signal: new AbortController().signal, onProgress: () => undefined }
  const init = () => ({ agent: { streams: true }, connect: async () => client })
  const call = async (caller, values) => {
    const { id, report } = await tasks.call({ caller, values, ...wait }, init)
    return { task: id, state: report.state }
  }
  const begin = async (caller, state) => (await call(caller, { message: `${state}` })).task
  return { clock, client, sent, call, begin }
}

const refusal =
  (code, text) =>
  ({ failure }) =>
    failure.code === code && text.test(failure.message)

test('at the limit of a caller, a finished task makes room, then one that was left for an hour, and no other', async () => {
  const { clock, sent, call, begin } = newTasks()
  const [oldest, finished] = [await begin('ann', INPUT_REQUIRED), await begin('ann', COMPLETED)]
  for (let count = 2; count <= 5_000; count++) await begin('ann', INPUT_REQUIRED)
  await assert.rejects(call('ann', { task: finished }), refusal('task_lost', /no task of yours/))
  await assert.rejects(begin('ann', COMPLETED), refusal('rate_limited', /this caller has 5000 open tasks/))
  assert.equal(sent.length, 5_001)
  await begin('bob', INPUT_REQUIRED)
  clock.advance(3_600_001)
  assert.equal((await call('ann', { task: oldest })).state, 'input_required')
  await begin('ann', COMPLETED)
  assert.equal((await call('ann', { task: oldest })).state, 'input_required')
})

test('R10a: a login that fails while the watcher asks for the state of a task lets no other instance begin it again', async () => {
  for (const cause of [noLogin('it has expired'), offline('the login cannot be renewed now')]) {
    const { client, sent, begin } = newTasks()
    client.get = () => Promise.reject(new Refused(cause))
    const { failure } = await begin('ann', WORKING).catch((error) => error)
    assert.deepEqual([sent.length, failure.ran, failure.retry], [1, 'maybe', undefined])
  }
})
