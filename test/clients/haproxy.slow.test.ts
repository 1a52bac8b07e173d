/** HAProxy spreads requests over the instances that it finds in DNS. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { change, startViews } from '../../packages/node/discovery/test/harness.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { documented } from './support/documented.ts'

const HAPROXY = ['haproxy', '/usr/sbin/haproxy'].find((program) => spawnSync(program, ['-v']).status === 0)

/** Starts instances on addresses of their own, and HAProxy in front of them. Each answers with its number. */
const start = async (t: TestContext, count: number, changes: Readonly<Record<string, string>>) => {
  const { add, dnsPort, registry } = await startViews(t)
  const ids = []
  let port = 0
  for (let seed = 1; seed <= count; seed++) {
    // HAProxy keeps using an open connection after the address of its server has changed.
    const server = createServer((_, response) => response.setHeader('connection', 'close').end(`${seed}`))
    server.listen(port, `127.0.1.${seed}`)
    t.after(() => server.close())
    await once(server, 'listening')
    port = (server.address() as AddressInfo).port
    ids.push(add(seed, { name: 'weather', url: `http://127.0.1.${seed}:${port}` }))
  }
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-haproxy-'))
  const address = `127.0.0.1:${await freePort()}`
  const addresses = { '127.0.0.1:5300': `127.0.0.1:${dnsPort}`, ':8080': address }
  const config = await documented('docs/dns.md', 'server-template', {
    ...addresses,
    'resolve 1s': 'resolve 100ms',
    ...changes,
  })
  await writeFile(join(folder, 'cfg'), config.replace('PORT', `${port}`))
  const proxy = spawn(HAPROXY ?? '', ['-db', '-f', join(folder, 'cfg')], { stdio: 'ignore' })
  const ended = once(proxy, 'exit')
  t.after(async () => {
    proxy.kill('SIGKILL')
    await ended
    await rm(folder, { recursive: true })
  })
  /** Returns the answers to as many requests as there are instances. */
  const round = async (): Promise<Set<string>> => {
    const answers = new Set<string>()
    for (let i = 0; i < count; i++) {
      const response = await fetch(`http://${address}`)
      const text = await response.text()
      answers.add(response.ok ? text : 'failed')
    }
    return answers
  }
  await until(20_000, 'an answer of an instance', async () => !(await round()).has('failed'))
  return { ids, registry, round }
}

const PLAIN = { 'accepted_payload_size 1232': '' }

for (const [what, count, changes] of [
  ['SRV records of 8 instances', 8, {}],
  ['SRV records that do not fit', 20, PLAIN],
  ['SRV records over TCP', 20, { 'node1 ': 'node1 tcp@', 'size 1232': 'size 32768' }],
  ['addresses that do not fit', 40, { ...PLAIN, '_weather._tcp.rollcall.internal': 'weather.rollcall.internal:PORT' }],
] as const)
  test(`HAProxy reaches every instance by ${what}, and none that stopped`, async (t) => {
    if (HAPROXY === undefined) return t.skip('haproxy is not installed')
    const { ids, registry, round } = await start(t, count, changes)
    const seen = new Set<string>()
    await until(30_000, 'an answer of every instance', async () => {
      for (const answer of await round()) seen.add(answer)
      return seen.size >= count
    })
    assert.ok(!seen.has('failed'))
    for (const id of ids.slice(1)) change(registry, id, { status: 'inactive' })
    await until(20_000, 'only the last instance', async () => String([...(await round())]) === '1')
  })
