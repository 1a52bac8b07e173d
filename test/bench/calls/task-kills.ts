/** Tasks of a minute at an agent of the official SDK, while the nodes and the watcher are restarted and killed in turn. */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { RollcallClient } from '@rollcall/client'
import { startAuthor } from '../../../packages/calls/calls/test/nodes/support/agent.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage, quantile } from './stage.ts'

const NONE = { is: 'at most', value: 0 }
const CHUNKS = 62
/** The starts are spread over this time, so that restarts meet each step of a task. */
const STARTS_MS = 60_000

/** Returns what the program has got, or undefined if the start may have run and brought no id. */
const hold = async (client, title) => {
  let task = null
  while (task === null) {
    const begun = await client.startTask('bench/author', title).catch((error) => error)
    if (begun.ran === 'maybe') return undefined
    if (begun.ran === 'no') await pause(500)
    else task = begun
  }
  const got = { title, task, made: '', questions: 0, resets: 0, silenceMs: 0 }
  let heardMs = performance.now()
  try {
    for await (const event of task.events()) {
      got.silenceMs = Math.max(got.silenceMs, performance.now() - heardMs)
      heardMs = performance.now()
      if (event.type === 'chunk') got.made += event.text
      if (event.type === 'reset') got.resets++
      if (event.type === 'end') got.result = event.text
      if (event.type === 'question' && ++got.questions) await task.answer('2027')
    }
  } catch (error) {
    got.error = `${error.code}: ${error.message}`
  }
  return got
}

export const taskKills = ({ quick, say }) =>
  onStage(3, [], async ({ cluster, command, urls, mint, program }) => {
    const author = await startAuthor(() => pause(1_000), CHUNKS)
    const watcher = program([command, 'run', '--name', 'author', '--url', author.url, '--callable'])
    const clientOf = (token, at = 0) =>
      new RollcallClient({ registries: [...urls.slice(at), ...urls.slice(0, at)], token })
    const [token, stranger] = [await mint(), clientOf(await mint())]
    await until(60_000, 'the agent', async () => (await clientOf(token).findTools('report')).length > 0)
    const [clients, count] = [urls.map((_, at) => clientOf(token, at)), quick ? 40 : 200]
    let [isOver, restarts] = [false, 0]
    const victims = cluster.nodes.flatMap((node) => [node, watcher])
    const restarting = (async () => {
      for (; !isOver; restarts++) {
        await pause(4_000)
        const victim = victims[restarts % victims.length]
        await victim.kill(restarts % 4 < 2 ? 'SIGTERM' : 'SIGKILL')
        await (await victim.start()).ready?.()
      }
    })()
    const all = await Promise.all(
      Array.from({ length: count }, (_, at) =>
        pause((at * STARTS_MS) / count).then(() => hold(clients[at % 3], `t${at}`)),
      ),
    )
    isOver = true
    await restarting
    const held = all.filter(Boolean)
    for (const got of held) got.stored = await author.stored(author.runsOf(got.title)[0].taskId)
    for (const { title, error } of held) if (error) say(`${title}: ${error}`)
    await until(60_000, 'the agent', async () => (await stranger.findTools('report')).length > 0)
    const stolen = await Promise.allSettled(held.map(({ task }) => stranger.task(task.target, task.id).result()))
    for (const { reason } of stolen) assert.equal(reason?.code ?? 'task_lost', 'task_lost', reason?.message)
    author.close()
    const figure = (what, value, goal) => ({ what, value, unit: '', ...(goal && { goal }) })
    const counted = (what, isSo) => figure(what, held.filter(isSo).length, NONE)
    const titles = Array.from({ length: count }, (_, at) => `t${at}`)
    return [
      figure('restarts and kills', restarts),
      figure('tasks that got an id', held.length),
      figure('starts that may have run, and got none', count - held.length),
      counted('lost or not completed', ({ task, error }) => error !== undefined || task.state !== 'completed'),
      counted('canceled', ({ title }) => author.canceled.includes(author.runsOf(title)[0].taskId)),
      figure(
        'started twice',
        titles.filter((title) => new Set(author.runsOf(title).map(({ taskId }) => taskId)).size > 1).length,
        NONE,
      ),
      counted('asked or answered twice', ({ title, questions }) => questions > 1 || author.runsOf(title).length > 2),
      counted('results that differ from what the agent has stored', ({ result, stored }) => result !== stored),
      counted('chunks that differ from it', ({ made, stored, resets }) => made !== stored || resets > 0),
      figure('ids that worked for another caller', stolen.filter(({ status }) => status === 'fulfilled').length, NONE),
      {
        what: 'longest silence of a task, median',
        value: quantile(
          held.map(({ silenceMs }) => silenceMs / 1_000),
          0.5,
        ),
        unit: 's',
      },
    ]
  })
