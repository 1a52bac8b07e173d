/** Programs that hold tasks, while nodes and watchers restart. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { newPen, startAgent, startAuthor, taskOf } from '../nodes/support/agent.ts'
import { company, eventually } from './support/company.ts'

const SETTINGS = ['access.read=token']
const { cluster, a, b, mint, support, watch, callable, editor, plainOf, atEnd } = await company(SETTINGS)
const clientOf = (token = support, ...nodes) =>
  new RollcallClient({
    registries: (nodes.length > 0 ? nodes : [b]).map(({ url }) => url),
    token,
    taskPatienceMs: 60_000,
  })
const [client, model, pen] = [clientOf(), await editor(support), newPen()]

/** Returns the agent, and a function that restarts its watcher. */
const offer = async (name, { agent, options } = {}) => {
  const author = agent ?? (await startAuthor(pen.next, 6))
  atEnd(author.close)
  const start = (more) => watch([{ name, url: author.url, callable: true }], { name, ...options, ...more })
  let watcher = await start()
  await callable(`${name}:${agent ? 'proofread' : 'report'}`)
  const restart = async (between, more) => {
    await watcher.stop()
    await between?.()
    watcher = await start(more)
  }
  return { author, restart, stop: () => watcher.stop() }
}

/** Returns functions that read the events of a task up to a text, or up to its next question or end. */
const readerOf = (task) => {
  let [events, made] = [task.events(), '']
  const step = async () => {
    const { value, done } = await events.next()
    if (done) events = task.events()
    assert.notEqual(value?.type, 'reset')
    if (value?.type === 'chunk') made += value.text
    return value
  }
  return {
    upTo: async (text) => {
      while (made.length < text.length) await step()
      assert.equal(made, text)
    },
    stop: async () => {
      for (;;) {
        const event = await step()
        if (event?.result) return { ...event, made }
      }
    },
  }
}

test('R14b: a program gets the id at once, each chunk as it comes, the question, and the content of the agent alone', async () => {
  const { author } = await offer('plain')
  const task = await client.startTask('payments/plain', 'one')
  assert.match(task.id, /^task_\w{33,110}$/)
  const reader = readerOf(task)
  await reader.upTo('one ')
  pen.allow('one')
  await reader.upTo('one a1 ')
  pen.allow('one')
  const question = await reader.stop()
  assert.deepEqual([question.type, question.text, question.made], ['question', 'Which year?', 'one a1 a2 '])
  assert.equal(await task.answer('2027'), true)
  await reader.upTo('one a1 a2 2027 ')
  pen.allow('one', 2)
  const { state, result, made } = await reader.stop()
  assert.deepEqual([state, made], ['completed', 'one a1 a2 2027 b1 b2 '])
  assert.deepEqual(result.content, [{ type: 'text', text: await author.stored(author.ran[0].taskId) }])
  assert.equal((await client.task('payments/plain', task.id).result()).text, made)
})

const POINTS = ['at work', 'before the question is read', 'before the answer', 'after the answer', 'before the result']
describe('tasks whose watchers restart beside each other', { concurrency: true }, () => {
  for (const [at, point] of POINTS.entries())
    for (const successor of ['itself', 'another watcher'])
      test(`R14: a task outlasts its watcher, which stops ${point} and is followed by ${successor}`, async () => {
        const name = `lasting-${at}-${successor.length}`
        const { author, restart } = await offer(name)
        const restartAt = (number, between) =>
          number === at ? restart(between, successor === 'itself' ? {} : { name: `${name}-2` }) : between?.()
        const task = await client.startTask(`payments/${name}`, name)
        const reader = readerOf(task)
        await reader.upTo(`${name} `)
        await restartAt(0, () => pen.allow(name))
        await reader.upTo(`${name} a1 `)
        await restartAt(1, () => pen.allow(name))
        assert.equal((await reader.stop()).text, 'Which year?')
        await restartAt(2)
        assert.equal(await task.answer('2027'), true)
        await restartAt(3, () => pen.allow(name))
        await reader.upTo(`${name} a1 a2 2027 b1 `)
        await restartAt(4, () => pen.allow(name))
        const { text, made } = await reader.stop()
        const whole = `${name} a1 a2 2027 b1 b2 `
        assert.deepEqual([text, made, author.ran.length, author.canceled], [whole, whole, 2, []])
      })

  test('R14: the answer of a model arrives although the watcher has restarted since the question', async () => {
    const { restart } = await offer('asking', { agent: await startAgent() })
    const call = (values) => model.call('asking:proofread', values)
    const asked = taskOf(await call({ message: 'which?' }))
    await restart()
    await callable('asking:proofread')
    const done = await call({ task: asked.task, message: 'formal' })
    assert.equal(done.content[0].text, 'Bonjour (formal)')
    await restart()
    await callable('asking:proofread')
    assert.equal((await call({ task: taskOf(done).task, message: 'again' })).content[0].text, 'Bonjour (again)')
  })

  test('R14b: an answer that is repeated reaches neither the running task nor its next question', async () => {
    const { author, restart } = await offer('twice', { agent: await startAgent() })
    const task = await client.startTask('payments/twice', 'first?')
    const early = client.task(task.target, task.id)
    await readerOf(task).stop()
    assert.deepEqual([await early.answer('blind'), await early.answer('blind')], [false, false])
    const stale = () => client.task('payments/twice', idAtFirst).answer('second?')
    const idAtFirst = task.id
    await task.answer('second?')
    assert.equal((await readerOf(task).stop()).type, 'question')
    assert.equal(await stale(), false)
    await restart()
    assert.equal(await stale(), false)
    await task.answer('formal')
    await task.result()
    assert.equal(await stale(), false)
    assert.equal(author.ran.length, 3)
  })

  test('R14b: an answer is sent once, although the watcher restarts while the agent still shows its question', async () => {
    const work = async ({ isAnswer, status, make }) => {
      if (!isAnswer) return status('INPUT_REQUIRED', 'Pay?')
      await pen.next('pay')
      make([{ text: 'paid' }])
      status('COMPLETED')
    }
    const { author, restart } = await offer('silent', { agent: await startAgent({ work }) })
    const task = await client.startTask('payments/silent', 'invoice')
    await readerOf(task).stop()
    const answering = task.answer('yes')
    await eventually('the answer', () => author.ran.length === 2)
    await restart()
    assert.equal(await answering, true)
    const result = task.result()
    pen.allow('pay')
    assert.deepEqual([(await result).text, author.ran.length], ['paid', 2])
  })

  test('R14: a task that follows up on another has an id of its own', async () => {
    const { author, restart } = await offer('again', { agent: await startAgent() })
    const task = await client.startTask('payments/again', 'hi')
    await task.result()
    const first = client.task(task.target, task.id)
    await task.answer('hold')
    assert.equal(await first.cancel(), 'completed')
    await restart(author.release)
    assert.equal((await client.task(first.target, first.id).result()).text, 'Bonjour (hi)')
    assert.equal((await task.result()).text, 'Bonjour (hold)')
    assert.deepEqual([author.ran[1].contextId, author.canceled], [author.ran[0].contextId, []])
  })

  test('R14: a replica with another store takes neither a task nor its conversation over', async () => {
    const { stop } = await offer('apart', { agent: await startAgent() })
    const task = await client.startTask('payments/apart', 'hi')
    await task.result()
    await stop()
    const { author: other } = await offer('apart', { agent: await startAgent(), options: { name: 'elsewhere' } })
    const impatient = new RollcallClient({ registries: [b.url], token: support, taskPatienceMs: 0 })
    await assert.rejects(impatient.task(task.target, task.id).answer('more'), { code: 'agent_offline', ran: 'no' })
    assert.equal(other.ran.length, 0)
  })
})

test('R14b: the chunks are whole at an agent that does not stream, also for 200 tasks that start at once', async () => {
  const skills = [{ id: 'proofread', name: 'proofread', description: 'Writes.', tags: [] }]
  const { author } = await offer('quick', {
    agent: await startAuthor(() => undefined, 4, { streaming: false, skills }),
  })
  // On a busy machine, the node can stay overloaded for longer than the client waits.
  const start = (text, tries = 5) =>
    client.startTask('payments/quick', text).catch((error) => {
      if (error.code !== 'overloaded' || error.ran !== 'no' || tries === 1) throw error
      return start(text, tries - 1)
    })
  const hold = async (_, at) => {
    const task = await start(`t${at}`)
    const reader = readerOf(task)
    await reader.stop()
    await task.answer('2027')
    const { made, text } = await reader.stop()
    assert.deepEqual([made, text], [`t${at} a1 2027 b1 `, made])
  }
  await Promise.all(Array.from({ length: 200 }, hold))
  assert.equal(author.ran.length, 400)
})

test('R14: the id of a task is of no use to another caller, at another service, or with any character changed', async () => {
  const { author, restart } = await offer('sealed')
  await offer('neighbour')
  const task = await client.startTask('payments/sealed', 'secret')
  const stranger = clientOf(await mint.support('--note desk-3'))
  const refused = (who, target, id) =>
    Promise.all([
      assert.rejects(who.task(target, id).result(), { code: /^(?:task_lost|validation_failed)$/ }),
      assert.rejects(who.task(target, id).answer('2027'), { code: /^(?:task_lost|validation_failed)$/, ran: 'no' }),
      assert.rejects(who.task(target, id).cancel(), { code: /^(?:task_lost|validation_failed)$/, ran: 'no' }),
    ])
  await refused(stranger, 'payments/sealed', task.id)
  await refused(client, 'payments/neighbour', task.id)
  for (let at = 'task_'.length + 12; at < task.id.length; at++) {
    await assert.rejects(client.task('payments/sealed', task.id.slice(0, at === 37 ? 40 : at)).cancel(), { ran: 'no' })
    const changed = task.id.slice(0, at) + (task.id[at] === '2' ? '3' : '2') + task.id.slice(at + 1)
    await assert.rejects(client.task('payments/sealed', changed).cancel(), { ran: 'no' })
  }
  await restart()
  await refused(stranger, 'payments/sealed', task.id)
  assert.deepEqual([author.ran.length, author.canceled], [1, []])
  assert.equal(await task.cancel(), 'canceled')
  await assert.rejects(task.result(), { code: 'tool_error', message: /^the task was canceled/ })
})

test('R14: a task that its agent has forgotten is lost, and is not started again', async () => {
  const { author, restart } = await offer('forgetful')
  const task = await client.startTask('payments/forgetful', 'gone')
  const called = client.call('forgetful:report', { message: 'gone too' }).catch((error) => error)
  await eventually('both tasks', () => author.ran.length === 2)
  await restart(author.forget)
  await assert.rejects(task.result(), { code: 'task_lost', message: /no longer knows it/ })
  assert.deepEqual([(await called).ran, author.ran.length], ['maybe', 2])
})

test('R14: the stop of the node that has the tunnel cancels no task, and each caller has its id', async () => {
  const c = await cluster.start('c', SETTINGS)
  const { author } = await offer('moving', { options: { registries: [c.url, a.url] } })
  const byModel = model.call('moving:report', { message: 'model' })
  const byEditor = plainOf('moving').call('report', { message: 'editor' })
  const byProgram = client.call('moving:report', { message: 'program' }).catch((error) => error)
  const held = await clientOf(support, c, b).startTask('payments/moving', 'held')
  const reader = readerOf(held)
  await reader.upTo('held ')
  await eventually('all tasks', () => author.ran.length === 4)
  await cluster.stop(c)
  for (const title of ['model', 'editor', 'program', 'held']) pen.allow(title, 2)
  for (const text of [JSON.stringify(await byModel), await byEditor]) {
    const { content } = await model.call('moving:report', { task: /task_\w+/.exec(text)[0] })
    assert.equal(content[1].text, 'Which year?')
  }
  assert.match((await byProgram).message, /^the agent waits for an answer: program a1 a2 \nWhich year\?$/)
  assert.equal((await reader.stop()).made, 'held a1 a2 ')
  assert.deepEqual([author.ran.length, author.canceled], [4, []])
})

test('a call of a skill returns the content of the agent alone, and leaving it cancels the task', async () => {
  const { author } = await offer('skilled', { agent: await startAgent() })
  assert.deepEqual((await client.call('skilled:proofread', { message: 'hi' })).content, [
    { type: 'text', text: 'Bonjour (hi)' },
  ])
  assert.equal((await (await client.startTask('skilled', 'chat')).result()).text, 'Salut')
  await assert.rejects(client.call('skilled:proofread', { message: 'fail' }), {
    message: 'the task has failed: I know no Klingon',
  })
  const leaving = new AbortController()
  const options = { signal: leaving.signal, onProgress: () => leaving.abort() }
  await assert.rejects(client.call('skilled:proofread', { message: 'hold' }, options), { name: 'AbortError' })
  await eventually('the cancellation', () => author.canceled.length === 1)
})

test('a program is told if it names no agent, and an edge node passes each step on', async () => {
  await assert.rejects(client.startTask('payments/nobody', 'hi'), { code: 'service_not_found', ran: 'no' })
  await assert.rejects(client.startTask('', 'hi'), { message: /^invalid id: expected an agent/ })
  await assert.rejects(client.call('payments/plain'), { message: /is an agent, so start a task/ })
  await assert.rejects(client.task('payments/plain', 'mine').result(), {
    message: /invalid task: expected the id of a task/,
  })
  await assert.rejects(new RollcallClient({ registries: [b.url] }).startTask('plain', 'hi'), {
    code: 'unauthenticated',
    ran: 'no',
  })
  const edge = await cluster.start('edge', [...SETTINGS, 'node.mode=edge'])
  const task = await clientOf(support, edge).startTask('payments/plain', 'far')
  const reader = readerOf(task)
  await reader.upTo('far ')
  pen.allow('far', 4)
  await reader.stop()
  await task.answer('2027')
  assert.equal((await task.result()).text, 'far a1 a2 2027 b1 b2 ')
})
