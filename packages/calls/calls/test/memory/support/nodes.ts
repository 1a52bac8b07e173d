/**
 * Real nodes on the mesh, the store and the clock of `testkit`. Importing this file takes over the timers, the network and the
 * children of the process, so only the files of folders named `memory` can share one.
 */
import { clock } from './time.ts'
import './network.ts'
import './programs.ts'
import { duplexPair } from 'node:stream'
import { nativeSigner } from '@rollcall/identity/node'
import { startNode } from '@rollcall/node'
import { nodeIdOf } from '@rollcall/protocol'
import { inlineVerifier, MemoryMeshNetwork, MemoryStore, SeededRandom } from '@rollcall/testkit'

const network = new MemoryMeshNetwork({ clock, random: new SeededRandom(1) })
/** By folder, so that a node finds its data again after a restart. */
const disks = new Map()
/** By node and protocol. */
const acceptors = new Map()

const streamsOf = (self) => ({
  accept: async (protocol, _, onStream) => void acceptors.set(`${self} ${protocol}`, onStream),
  open: async (peer, protocol) => {
    const onStream = acceptors.get(`${peer} ${protocol}`)
    if (onStream === undefined) throw new Error('the peer has not started yet')
    const [near, far] = duplexPair()
    near.once('close', () => far.destroy())
    far.once('close', () => near.destroy())
    onStream(far, self)
    return near
  },
})

/** @param members the ids of all nodes of the cluster that have run. */
const adaptersOf = (members) => ({
  createVerifier: () => ({ ...inlineVerifier, stop: () => undefined }),
  createStore: (folder) => {
    const store = new MemoryStore({ disk: disks.get(folder) })
    disks.set(folder, store.disk)
    return store
  },
  createMesh: async ({ privateKeySeed, certificate }) => {
    const nodeId = nodeIdOf(nativeSigner(privateKeySeed).publicKey)
    const join = [...members].filter((id) => id !== nodeId).map((id) => `/memory/${id}`)
    members.add(nodeId)
    const mesh = network.createMesh({ nodeId, certificate, join })
    // Each node dials all earlier ones, so none uses this address. It tells an edge node that all run on one machine.
    const addresses = () => [`/ip4/127.0.0.1/tcp/1/ws/p2p/${nodeId}`]
    return Object.assign(mesh, {
      addresses,
      learn: () => undefined,
      streams: streamsOf(nodeId),
      knownPeers: () => [],
      forget: () => [],
    })
  },
})

/** Returns what replaces `startNode` for one cluster. Its nodes make progress only while `runClock` lets time pass. */
export const starterInMemory = () => {
  const adapters = adaptersOf(new Set())
  return (config, options) => startNode(config, { ...options, adapters })
}
