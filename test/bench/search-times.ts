/** Times searches over HTTP at one node. */
import { Agent, get } from 'node:http'
import type { Figure } from './bench.ts'
import type { BenchNode } from './bench-node.ts'

const ROUNDS = 3

const searchUrl = (node: BenchNode, text: string, limit: number): string =>
  `${node.url}/v1/search?${new URLSearchParams({ q: text, status: 'any', limit: String(limit) })}`

/** Returns the time until the whole response arrived. `fetch` would add its own garbage collections to the slowest ones. */
const timeOf = (url: string, agent: Agent): Promise<number> =>
  new Promise((done, fail) => {
    const startedMs = performance.now()
    get(url, { agent }, (response) => {
      if (response.statusCode !== 200) fail(new Error(`${url} returned ${response.statusCode}`))
      response
        .resume()
        .once('end', () => done(performance.now() - startedMs))
        .once('error', fail)
    }).once('error', fail)
  })

/** Sends the texts one at a time, in rounds until `isDone` returns true. */
export const searchTimes = async (
  node: BenchNode,
  texts: readonly string[],
  isDone = (rounds: number): boolean => rounds === ROUNDS,
): Promise<readonly Figure[]> => {
  const agent = new Agent({ keepAlive: true })
  const search = (text: string): Promise<number> => timeOf(searchUrl(node, text, 20), agent)
  for (const text of texts) await search(text)
  const [cpuMs, blocksMs, tookMs]: [number[], number[], number[]] = [[], [], []]
  await node.look()
  for (let rounds = 0; rounds === 0 || !isDone(rounds); rounds++) {
    for (const text of texts) {
      tookMs.push(await search(text))
      const look = await node.look()
      cpuMs.push(look.cpuMs)
      blocksMs.push(look.longestOwnMs)
    }
  }
  agent.destroy()
  const at = (values: number[], share: number): number =>
    values.sort((a, b) => a - b)[Math.floor(values.length * share)] ?? 0
  return [
    { what: 'CPU time of the node per search, p50', value: at(cpuMs, 0.5), unit: 'ms' },
    { what: 'CPU time, p99', value: at(cpuMs, 0.99), unit: 'ms', goal: { is: 'at most', value: 10 } },
    { what: 'time until answered, p50', value: at(tookMs, 0.5), unit: 'ms' },
    { what: 'time until answered, p99', value: at(tookMs, 0.99), unit: 'ms', goal: { is: 'at most', value: 10 } },
    { what: 'longest event loop block', value: Math.max(...blocksMs), unit: 'ms', goal: { is: 'at most', value: 20 } },
    { what: 'searches', value: tookMs.length, unit: '' },
    { what: 'searches blocked for more than 20 ms', value: blocksMs.filter((ms) => ms > 20).length, unit: '' },
  ]
}
