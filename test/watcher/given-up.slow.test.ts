/** A watcher gives up the requests to a target that its source reports as down, and loses nothing by that. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { withToolsOfOthers } from '../../packages/calls/watcher/src/logins/other-readers.ts'
import { Observer } from '../../packages/calls/watcher/src/loop/observer.ts'
import { Verdict } from '../../packages/calls/watcher/src/loop/verdict.ts'
import { targetOf } from '../../packages/calls/watcher/src/sources/program.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { until } from '../e2e/support/wait.ts'

/** While `isFull`, work waits as it does behind the requests to other targets. */
const manualGate = () => {
  const gate = {
    isFull: false,
    waiting: [],
    pass: async (work) => {
      if (gate.isFull) await new Promise((resolve) => gate.waiting.push(resolve))
      return work()
    },
    open: () => {
      gate.isFull = false
      for (const go of gate.waiting.splice(0)) go()
    },
  }
  return gate
}

/** Observes a server that is read only once, until that reading has ended. */
const observe = async (t) => {
  const server = await serve({ '/': (_, response) => response.end() })
  const target = { ...targetOf({ name: 'web', url: server.url, protocol: 'http' }), refreshMs: Infinity }
  const [checks, readings, verdict, told] = [manualGate(), manualGate(), new Verdict(), []]
  const shared = {
    clock: systemClock,
    checks: checks.pass,
    readings: readings.pass,
    defaults: { intervalMs: () => 20, refreshMs: 60_000 },
  }
  const observer = new Observer(target, shared, verdict, {
    logins: { target },
    onReading: () => told.push('reading'),
    onResult: ({ outcome }) => told.push(outcome),
    onVisited: () => told.push('visited'),
  })
  t.after(() => {
    for (const gate of [checks, readings]) gate.open()
    return observer.stop().finally(server.close)
  })
  await until(30_000, 'the first visit', async () => told.includes('visited'))
  return { observer, checks, readings, verdict, told, report: (down) => observer.change({ ...target, down }) }
}

test('a target is down at once while its check waits for its turn, and that check counts for nothing', async (t) => {
  const { checks, verdict, told, report } = await observe(t)
  checks.isFull = true
  await until(30_000, 'a check that waits', async () => checks.waiting.length > 0)
  told.length = 0
  report('the container was removed')
  assert.equal(verdict.isUp, false)
  report(undefined)
  checks.open()
  await until(30_000, 'a visit of the successor', async () => told.includes('visited'))
  assert.deepEqual(told.slice(0, 3), ['unreachable', 'answers', 'visited'])
})

test('a reading that was given up is made when the target returns', async (t) => {
  const { observer, readings, told, report } = await observe(t)
  readings.isFull = true
  observer.readAgain()
  await until(30_000, 'a reading that waits', async () => readings.waiting.length > 0)
  told.length = 0
  report('the container was removed')
  report(undefined)
  readings.open()
  await until(30_000, 'the reading', async () => told.includes('reading'))
})

test("a member's tools are found although the first reading with their login was given up", async () => {
  const members = ['first', 'second'].map((caller) => ({ saved: { caller } }))
  const logins = {
    target: {},
    hashes: {},
    readers: () => members,
    usableFor: () => undefined,
    heldFor: () => undefined,
  }
  const found = { outcome: 'answers', cause: '', tools: [{ name: 'read' }] }
  const down = new AbortController()
  const givenUp = async () => {
    down.abort()
    return { outcome: 'unreachable', cause: 'is no longer checked' }
  }
  await withToolsOfOthers(found, { read: givenUp }, logins, down.signal)
  const read = async () => ({ ...found, tools: [{ name: 'write' }] })
  const { tools } = await withToolsOfOthers(found, { read }, logins, new AbortController().signal)
  assert.deepEqual(
    tools.map(({ name }) => name),
    ['read', 'write'],
  )
})
