/**
 * The company of the tests with processes, in memory: real nodes, watchers and commands on the mesh, the store and the clock of
 * `testkit`. Importing this file takes over the timers, the network and the children of the process, so only the files of this folder can share one.
 */
import { clock, runClock } from './time.ts'
import './network.ts'
import './programs.ts'
import { duplexPair } from 'node:stream'
import { after } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import { startNode } from '@rollcall/node'
import { nodeIdOf } from '@rollcall/protocol'
import { inlineVerifier, MemoryMeshNetwork, MemoryStore, SeededRandom } from '@rollcall/testkit'
import { LocalCluster } from '../../../../../../test/access/local-cluster.ts'
import { company as companyOn } from '../../nodes/support/company.ts'

export { eventually } from '../../nodes/support/company.ts'

const network = new MemoryMeshNetwork({ clock, random: new SeededRandom(1) })
/** By folder, so that a node finds its data again after a restart. */
const disks = new Map()
/** The ids of all nodes that have run. */
const members = new Set()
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

const IN_MEMORY = {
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
}

export const company = async (settings) => {
  const stopClock = runClock()
  const start = (config) => startNode(config, { adapters: IN_MEMORY })
  const started = await companyOn(settings, new LocalCluster(start))
  after(stopClock)
  return started
}
