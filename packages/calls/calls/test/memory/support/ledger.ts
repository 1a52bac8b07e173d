/** A service with replicas of one kind, and callers who use it in the way that suits that kind. */
import assert from 'node:assert/strict'
import { RollcallClient } from '@rollcall/client'
import { bearer, relayOf } from '../../nodes/relay/support/exposed.ts'
import { plainClient } from '../../nodes/support/servers.ts'
import { eventually } from './company.ts'
import { localReplica, startReplica } from './replicas.ts'
import { pass } from './time.ts'

export { pass }

/** Longer than the watcher's own time limit. */
const PATIENCE_MS = 3_000

const byApi =
  ({ b }, name, token) =>
  async (message, signal) => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const body = JSON.stringify({ id: `payments/${name}:balance`, arguments: { message } })
    const { result } = await (await fetch(`${b.url}/v1/calls`, { method: 'POST', headers, body, signal })).json()
    return result?.isError ? undefined : /replica-\d/.exec(JSON.stringify(result))?.[0]
  }

/** As MCP prescribes, the client begins a new session after a 404. */
const inSession = ({ b }, name, token, ended) => {
  let client = null
  return async (message) => {
    for (;;) {
      if (client === null) {
        client = plainClient(`${b.url}/mcp/payments/${name}`, token)
        await client.begin()
      }
      const call = { id: 1, method: 'tools/call', params: { name: 'balance', arguments: { message } } }
      const { status, text } = await client.send(call)
      if (status !== 404) return /replica-\d/.exec(text)?.[0]
      assert.ok(ended.push(token) < 100, 'sessions end without a call')
      client = null
    }
  }
}

const asTask =
  ({ b }, name, token) =>
  async (message) => {
    const task = await new RollcallClient({ registries: [b.url], token }).startTask(`payments/${name}`, message)
    return /replica-\d/.exec((await task.result()).text)?.[0]
  }

const byRelay =
  ({ b }, name, token) =>
  async (message, signal) => {
    const response = await fetch(`${await relayOf(b)}/payments/${name}/?message=${message}`, {
      headers: bearer(token),
      signal,
    })
    const text = await response.text()
    return response.ok ? text : undefined
  }

const atUrl =
  (path) =>
  ({ url }) => ({ url: url + path, headers: { authorization: 'Bearer of-the-owner' } })
const ofApi = (replica) => ({ ...atUrl('')(replica), openapi: `${replica.url}/openapi.json`, callable: ['balance'] })
const OVER_HTTP = ['status500', 'broken', 'refusal']

export const KINDS = {
  'an MCP server without sessions': {
    server: 'stateless',
    entry: atUrl('/mcp'),
    caller: byApi,
    ways: [...OVER_HTTP, 'internal', 'toolError', 'hang'],
  },
  'an MCP server with sessions': {
    server: 'sessions',
    entry: atUrl('/mcp'),
    caller: byApi,
    ways: [...OVER_HTTP, 'internal', 'toolError'],
  },
  'an MCP server at its own address': {
    server: 'sessions',
    entry: atUrl('/mcp'),
    caller: inSession,
    ways: [...OVER_HTTP, 'internal', 'toolError'],
  },
  'a local server': {
    entry: ({ command, args }) => ({ command, args }),
    caller: byApi,
    ways: ['exit', 'internal', 'toolError', 'hang'],
  },
  'an API': { server: 'api', entry: ofApi, caller: byApi, ways: [...OVER_HTTP, 'toolError', 'hang'] },
  'an agent': { server: 'agent', entry: atUrl(''), caller: byApi, ways: [...OVER_HTTP, 'internal', 'toolError'] },
  'an agent with tasks': {
    server: 'agent',
    entry: atUrl(''),
    caller: asTask,
    ways: ['status500', 'toolError', 'failsLater'],
  },
  'an exposed server': { server: 'site', caller: byRelay, ways: ['status500', 'broken'] },
}

/** These count only from three callers. */
export const OWN_ERRORS = ['toolError', 'failsLater']

let services = 0

export const startLedger = async (t, company, kind, count, more = {}) => {
  const { cluster, a, b, payments, watch } = company
  const name = `ledger-${++services}`
  const names = Array.from({ length: count }, (_, at) => `replica-${at}`)
  const replicas = await Promise.all(
    names.map((one) => (kind.server ? startReplica(kind.server, one) : localReplica(one))),
  )
  const entries =
    kind.entry &&
    replicas.map((one) => ({
      name,
      id: one.name,
      callable: true,
      interval: '30s',
      timeout: '2s',
      ...kind.entry(one),
      ...more,
    }))
  const watcher = entries && (await watch(entries))
  const expose = ({ port }) =>
    cluster.command(`run --name ${name} --expose ${port} --protocol http`, { ROLLCALL_TOKEN: payments })
  const runs = watcher ? [] : replicas.map(expose)
  t.after(async () => {
    if (runs.length > 0) process.emit('SIGTERM', 'SIGTERM')
    await Promise.all([watcher?.stop(), ...runs])
    for (const replica of replicas) replica.close()
  })
  await company.listed(`payments/${name}`, count)
  // The tunnels open after the registration.
  await pass(2_000)
  const healthAt = ({ registry: { catalog } }) => catalog.health(catalog.find(`payments/${name}`).value.id)
  const ended = []
  let calls = 0
  /** The function returns the name of the replica that has answered, or undefined if the call has failed. */
  const callerOf = (token) => {
    const call = kind.caller(company, name, token, ended)
    return (words = 'call') =>
      call(`${words} ${++calls}`, AbortSignal.timeout(PATIENCE_MS)).catch((error) => {
        if (error instanceof assert.AssertionError) throw error
      })
  }
  const shows = (is, failing) =>
    eventually(`${name} is ${is}`, () => {
      for (const health of [a, b].map(healthAt)) assert.deepEqual([health.is, health.counts.failing], [is, failing])
      return healthAt(b)
    })
  return { name, replicas, entries, watcher, ended, callerOf, shows }
}
