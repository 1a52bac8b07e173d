import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock, Log, Random } from '@rollcall/core'
import { createMesh, type LibP2pMesh, type MeshInit } from '@rollcall/mesh-libp2p'
import { CERTIFICATE_BYTES, equalBytes } from '@rollcall/protocol'
import { type ComplianceNode, CountingMetrics, complianceNode } from '@rollcall/testkit'

/** The operating system's clock. */
export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  schedule: (delayMs, fn) => {
    const timer = setTimeout(fn, delayMs)
    return () => clearTimeout(timer)
  },
}

export const systemRandom: Random = {
  next: () => Math.random(),
  bytes: (length) => new Uint8Array(randomBytes(length)),
}

export const silentLog: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
}

export const LOOPBACK = '/ip4/127.0.0.1/tcp/0/ws'

/** Returns a distinct seed for each number. */
export const seed = (n: number): Uint8Array => new Uint8Array(32).fill(n)

/** Polls `condition` every 10 ms until it holds or the deadline passes. */
export const until = async (what: string, condition: () => boolean, deadlineMs = 60_000): Promise<void> => {
  const endMs = performance.now() + deadlineMs
  while (!condition()) {
    assert.ok(performance.now() < endMs, `within ${deadlineMs} ms: ${what}`)
    await sleep(10)
  }
}

export interface TestNode extends ComplianceNode {
  readonly mesh: LibP2pMesh
  readonly metrics: CountingMetrics
}

/** Creates a mesh that is not started, with handlers that record their calls. */
export const makeNode = async (
  init: Partial<MeshInit> & { readonly privateKeySeed: Uint8Array },
): Promise<TestNode> => {
  const metrics = new CountingMetrics()
  const mesh = await createMesh({
    listen: [LOOPBACK],
    announce: [],
    join: [],
    certificate: new Uint8Array(CERTIFICATE_BYTES),
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    metrics,
    ...init,
  })
  const dropped = (reason: string) => metrics.counted('dropped_total', { queue: 'mesh', reason })
  const node = complianceNode({ mesh, dropped })
  // In tests, nodes with equal certificates form a cluster.
  const own = init.certificate ?? new Uint8Array(CERTIFICATE_BYTES)
  node.admits = (_, certificate) => equalBytes(certificate, own)
  return Object.assign(node, { mesh, metrics })
}

/** Starts the nodes of a test and stops them at its end. */
export class Nodes {
  readonly #nodes: TestNode[] = []

  async start(init: Partial<MeshInit> & { readonly privateKeySeed: Uint8Array }): Promise<TestNode> {
    const node = await makeNode(init)
    this.#nodes.push(node)
    await node.mesh.start(node.handlers)
    return node
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.#nodes.splice(0).map(({ mesh }) => mesh.stop()))
  }
}
