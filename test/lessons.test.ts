/**
 * Registries repeatedly had the same failures, according to their post-mortems, issues and code. The titles of the tests that
 * guard against one begin with its name.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readRepo } from '../scripts/repo.ts'
import { isTestFile } from '../scripts/test-files.ts'

const LESSONS: readonly string[] = [
  // Agents were dropped for weeks. Two layers had different definitions of liveness, two timers had the same period,
  // and errors were hidden.
  'Liveness that lies',
  // The end of an old connection made a live entity inactive.
  'Fencing',
  // Clients stopped retrying after a number of attempts, or all reconnected in the same second.
  'Offline forever',
  // Nodes returned different results, and nothing reported it.
  'Divergence between nodes',
  // Entities stayed active after the node that monitored them had died.
  'The registrar dies',
  // A registry declared all entities dead after it was paused or its clock changed.
  'Mass false death',
  // After a restart of the whole cluster, an old status replaced a newer one.
  'Mass restart',
  // Deregistered entities returned with a node that had been offline, or with an old message.
  'Zombies',
  // A deregistered agent kept its socket and became active again with its next heartbeat.
  'Deregistered but still working',
  // Clients could not see why a connection was closed, and reacted incorrectly.
  'Close codes that arrive as connection error',
  // A node rejected a request with 503 but applied it later. The client had repeated it at another node.
  'A 503 that then ran',
  // A verification always succeeded, even for damaged logs.
  'Audit that only says yes',
  // Every release warned about every other one, until users ignored the warnings.
  'Version banners that cry wolf',
  // Tests used a simplified server that did not behave like the product.
  'Toy servers in tests',
]

test('every lesson has a test', () => {
  const tests = readRepo(isTestFile).map(({ text }) => text)
  const isGuarded = (lesson) =>
    tests.some((text) => new RegExp(`\\b(?:test|it|describe)\\(\\s*['"\`]${lesson}[:,]`).test(text))
  assert.deepEqual(
    LESSONS.filter((lesson) => !isGuarded(lesson)),
    [],
  )
})

/** Code that could replace a node: a socket or HTTP server, or a single part of the product. */
const STAND_INS = /\b(?:WebSocketServer|fastify|createGateway|createRuntime|createMesh|startNode)\b/i

test('Toy servers in tests: the end-to-end tests start the command that ships, and nothing in its place', () => {
  // A hostile peer is a member of the mesh that attacks nodes and stands in for none. The clock of a machine can be stepped only within one process.
  const ends = readRepo((path) =>
    /^test\/e2e\/.+(?<!hostile-peer|mesh-member|laptop-sleep\.slow\.test)\.ts$/.test(path),
  )
  assert.deepEqual(
    ends.filter(({ text }) => STAND_INS.test(text)).map(({ path }) => path),
    [],
  )
  const starts = ends.find(({ path }) => path === 'test/e2e/support/node-process.ts')?.text ?? ''
  assert.match(starts, /packages\/command\/cli\/bin\/rollcall\.js/)
})
