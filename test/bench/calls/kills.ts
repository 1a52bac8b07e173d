/** Calls while servers, watchers and nodes are killed in turn. Each outcome is compared with what the servers have run. */
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { plainClient } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { answers, onStage } from './stage.ts'

const NONE = { is: 'at most', value: 0 }
const CALLERS = 6
const SILENCE_MS = 30_000

export const outcomeOf = async (model, text) => {
  try {
    const answer = await model.text('ledger:echo', { text }, { timeout: SILENCE_MS })
    if (answer === text) return 'answered'
    return /^(?:agent_offline|session_ended)/.test(answer)
      ? 'not sent'
      : /may have run/.test(answer)
        ? 'may have run'
        : answer
  } catch (error) {
    return /timed out/.test(error.message) ? 'silent' : 'entry node away'
  }
}

/** A client at the own address, which begins a new session after a 404. */
export const sessionAt = (url, token) => {
  const client = plainClient(`${url}/mcp/bench/ledger`, token)
  const text = async (_, values) => {
    const begun = client.session === undefined ? await client.begin() : undefined
    if (begun !== undefined && begun.status !== 200) return `agent_offline: ${begun.text}`
    const { status, text: body } = await client.send({
      id: 1,
      method: 'tools/call',
      params: { name: 'echo', arguments: values },
    })
    if (status === 404) client.session = undefined
    if (status === 503) throw new Error('the node is starting')
    if (body === '') throw new Error('timed out, or ended without a response')
    const { result, error } = JSON.parse(body)
    return status === 404 ? 'agent_offline' : (result?.content[0].text ?? error.message ?? body)
  }
  const late = async () => Promise.reject(await pause(SILENCE_MS, new Error('timed out'), { ref: false }))
  return { text: (...call) => Promise.race([text(...call), late()]) }
}

/** Returns how often each call has run, from the file in which the servers note their numbers. */
export const runsIn = (file, total) => {
  const runs = new Array(total).fill(0)
  for (const [number] of readFileSync(file, 'utf8').matchAll(/^\d+$/gm)) runs[number]++
  return runs
}

export const kills =
  (isAtAddress) =>
  ({ quick }) =>
    onStage(3, [], async ({ cluster, desk, urls, mint, server, watch, caller }) => {
      const file = desk.path('ran')
      const servers = [await server(file), await server(file)]
      const services = servers.map(({ url }, id) => ({ name: 'ledger', id, url, interval: '1s' }))
      const victims = [...servers, watch('east', services), watch('west', services), ...cluster.nodes]
      const models = []
      for (let at = 0; at < CALLERS; at++)
        models.push(await (isAtAddress ? sessionAt : caller)(urls[at % urls.length], await mint()))
      for (const model of models) await answers(model, 'ledger')
      const [outcomes, total] = [[], quick ? 1_000 : 5_000]
      const calling = models.map(async (model) => {
        while (outcomes.length < total) {
          const at = outcomes.push('') - 1
          outcomes[at] = await outcomeOf(model, String(at))
          await pause(outcomes[at] === 'answered' ? 50 : 500)
        }
      })
      let killed = 0
      while (outcomes.length < total) {
        const victim = victims[(2 * killed++) % victims.length]
        await victim.kill()
        await victim.start()
        await pause(2_000)
      }
      await Promise.all(calling)
      const runs = runsIn(file, total)
      const count = (what, is, goal) => ({
        what,
        value: outcomes.filter((one, at) => is(one, runs[at])).length,
        unit: 'calls',
        goal,
      })
      return [
        { what: 'processes killed', value: killed, unit: '' },
        ...[...new Set(outcomes)].map((outcome) => count(outcome, (one) => one === outcome)),
        count('ran twice', (_, ran) => ran > 1, NONE),
        count(
          'ran although "not sent", or answered without a run',
          (one, ran) => one === (ran > 0 ? 'not sent' : 'answered'),
          NONE,
        ),
        count('without any answer or error', (one) => one === 'silent', NONE),
      ]
    })
