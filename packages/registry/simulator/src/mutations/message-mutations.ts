/** Bugs between a node and its peers. */
import { type Mesh, MeshError, type MeshHandlers } from '@rollcall/core'
import { decodeReport, encodeReport } from '@rollcall/protocol'
import { NO_FAULTS } from '../faults.ts'
import type { Mutation } from '../world/mutation.ts'

const wrap = (mesh: Mesh, changes: Partial<Mesh>): Mesh => ({
  nodeId: mesh.nodeId,
  start: (handlers) => mesh.start(handlers),
  publish: (topic, message) => mesh.publish(topic, message),
  request: (peer, protocol, body, options) => mesh.request(peer, protocol, body, options),
  connectedPeers: () => mesh.connectedPeers(),
  addresses: () => mesh.addresses(),
  learn: (peer, addresses) => mesh.learn(peer, addresses),
  get problems() {
    return mesh.problems
  },
  disconnect: (peer) => mesh.disconnect(peer),
  stop: () => mesh.stop(),
  ...changes,
})

export const disconnectedNode: Mutation = {
  name: 'disconnected node',
  breaks: 'One node ignores transitions and syncs.',
  caughtBy: 'convergence',
  seed: '1',
  plan: { profile: 'fast', faultPhaseMs: 30_000, faults: NO_FAULTS },
  mesh: (mesh, node) => {
    if (node.index > 0) return mesh
    // The nodes must form a cluster first (S4b).
    const isDeaf = (): boolean => node.machine.monotonicMs() > 10_000
    const deaf = (handlers: MeshHandlers): MeshHandlers => ({
      ...handlers,
      onMessage: async (topic, message, from) =>
        isDeaf() && topic === 'rollcall/transitions/1' ? 'ignore' : handlers.onMessage(topic, message, from),
      onRequest: async (protocol, body, from) => {
        if (isDeaf() && protocol === '/rollcall/sync/1') throw new Error('deaf')
        return handlers.onRequest(protocol, body, from)
      },
    })
    return wrap(mesh, {
      start: (handlers) => mesh.start(deaf(handlers)),
      request: (...args) => (isDeaf() ? Promise.reject(new MeshError('unreachable', 'deaf')) : mesh.request(...args)),
    })
  },
}

export const unverifiedSignatures: Mutation = {
  name: 'unverified signatures',
  breaks: 'One node accepts every signature.',
  caughtBy: 'signed-entries',
  seed: '1',
  plan: { profile: 'fast', faults: { byzantinePeers: 1, attackEveryMs: 2_000, attacks: ['falseTombstone'] } },
  verifier: (verifier, node) => (node.index > 0 ? verifier : { verify: () => Promise.resolve(true) }),
}

export const openMembership: Mutation = {
  name: 'open membership',
  breaks: 'One node accepts peers without checking certificates.',
  caughtBy: 'cluster-membership',
  seed: '1',
  mesh: (mesh, node) =>
    node.index > 0
      ? mesh
      : wrap(mesh, { start: (handlers) => mesh.start({ ...handlers, admits: () => Promise.resolve(true) }) }),
}

export const emptySource: Mutation = {
  name: 'empty source',
  breaks: 'A sync with a node that is not ready makes a new node ready (S4).',
  caughtBy: 'true-readiness',
  seed: '1',
  plan: { profile: 'fast', nodes: 3, faults: { ...NO_FAULTS, massWipe: { everyMs: 10_000, lastsMs: 5_000 } } },
  mesh: (mesh) =>
    wrap(mesh, {
      request: async (peer, protocol, body, options) => {
        const answer = await mesh.request(peer, protocol, body, options)
        const report = protocol === '/rollcall/report/1' ? decodeReport(answer) : undefined
        return report?.ok === true ? encodeReport({ ...report.value, ready: true }) : answer
      },
    }),
}

export const unrefutedSuspicions: Mutation = {
  name: 'unrefuted suspicions',
  breaks: 'Nodes do not refute a suspicion of an entity that is connected to them (U3).',
  caughtBy: 'harmless-suspicion',
  seed: '1',
  plan: {
    profile: 'default',
    nodes: 3,
    faultPhaseMs: 120_000,
    faults: { ...NO_FAULTS, byzantinePeers: 1, attackEveryMs: 20_000, attacks: ['falseSuspicion'] },
  },
  inside: ({ state }) => {
    // Hides the deadline from the one look that follows a report, so that the session seems to be elsewhere.
    const { deadlines } = state
    const deadlineMs = deadlines.deadlineMs.bind(deadlines)
    let isRefuting = false
    const note = state.doubts.set.bind(state.doubts)
    state.doubts.set = (id, timeMs) => {
      isRefuting = true
      note(id, timeMs)
    }
    deadlines.deadlineMs = (id) => {
      const isHidden = isRefuting
      isRefuting = false
      return isHidden ? undefined : deadlineMs(id)
    }
  },
}

export const MESSAGE_MUTATIONS: readonly Mutation[] = [
  disconnectedNode,
  unverifiedSignatures,
  openMembership,
  emptySource,
  unrefutedSuspicions,
]
