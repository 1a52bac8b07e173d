/**
 * A proxy before the node, which passes one request at a time and notes the CPU time that node and watcher spend on it. So whatever a
 * command, a page or a client does also times the routes that it uses.
 */
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, request as send } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { finished } from 'node:stream/promises'
import { repoRoot } from '../../../scripts/repo.ts'

const { paths } = JSON.parse(readFileSync(join(repoRoot, 'docs/openapi.json'), 'utf8'))

/** All routes of the API. A fixed word comes before a parameter, as in the node. */
export const ROUTES = Object.entries(paths)
  .flatMap(([path, methods]) => Object.keys(methods).map((method) => ({ method: method.toUpperCase(), path })))
  .map((route) => ({
    ...route,
    name: `${route.method} ${route.path}`,
    pattern: new RegExp(`^${route.path.replaceAll('.', '\\.').replace(/{\w+}/g, '[^/]+')}(?:\\?|$)`),
  }))
  .sort((a, b) => a.path.split('{').length - b.path.split('{').length)

const cpuMsOf = (pid) =>
  readdirSync(`/proc/${pid}/task`)
    .map((thread) => Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10) / 1e6)
    .reduce((sum, ms) => sum + ms)

/** @param note gets the name of a route and its CPU time, for each answer that is no error. */
export const startMeter = async (node, watcherPid, note) => {
  let [queue, totalMs] = [Promise.resolve(), 0]
  const broken = new Set()
  const usedMs = () => cpuMsOf(node.pid) + cpuMsOf(watcherPid)
  const pass = async (request, response) => {
    const { method, url, headers } = request
    if (response.destroyed) return
    const beforeMs = usedMs()
    const passed = request.pipe(send(node.url + url, { method, headers: { ...headers, host: new URL(node.url).host } }))
    response.once('close', () => passed.destroy())
    const [answer] = await once(passed, 'response')
    response.writeHead(answer.statusCode, answer.headers).flushHeaders()
    answer.on('error', () => response.destroy()).pipe(response)
    // A stream that only listens has no end, so its start counts.
    if (method !== 'GET' || !/event-stream|ndjson|jsonl/.test(answer.headers['content-type'])) await finished(answer)
    const ms = Math.max(0, usedMs() - beforeMs)
    totalMs += ms
    const route = ROUTES.find((one) => one.method === method && one.pattern.test(url))
    if (answer.statusCode === 500) broken.add(`${method} ${url}`)
    if (route !== undefined && answer.statusCode < 400) note(route.name, ms)
  }
  const server = createServer((request, response) => {
    queue = queue.then(() => pass(request, response)).catch(() => response.destroy())
  })
  // A WebSocket has no single cost, and passes untimed.
  server.on('upgrade', ({ method, url, headers }, socket) => {
    const { hostname, port, host } = new URL(node.url)
    const lines = Object.entries({ ...headers, host }).map(([name, value]) => `${name}: ${value}\r\n`)
    const passed = connect(port, hostname)
    passed.write(`${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`)
    pipeline(socket, passed, socket, () => undefined)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    /** Requests that have met an internal error. */
    broken,
    /** Resolves with the CPU time of the requests of `work`, and of what it returns as its own. */
    async during(work) {
      await queue
      const before = totalMs
      const ownMs = await work()
      await queue
      return totalMs - before + (typeof ownMs === 'number' ? ownMs : 0)
    },
    close: () => server.close().closeAllConnections(),
  }
}
