/** Saves the addresses of the members while a node runs, and ends the dials to those that have left (G5). */
import { join } from 'node:path'
import type { Clock, Log, RegistryState, Store } from '@rollcall/core'
import { MEMBERSHIP_FILE } from '@rollcall/data'
import type { LibP2pMesh } from '@rollcall/mesh-libp2p'
import type { NodeId } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { type Membership, saveMembership } from './saved-membership.ts'

export interface AddressBookInit {
  readonly config: Config
  /** As saved at the start. */
  readonly membership: Membership
  readonly mesh: Pick<LibP2pMesh, 'knownPeers' | 'connectedPeers' | 'forget' | 'addresses'>
  readonly state: Pick<RegistryState, 'members' | 'decisions' | 'ready'>
  readonly store: Store
  readonly clock: Clock
  readonly log: Log
}

/** A crash loses the changes of this time. It also limits the writes that a member can cause. */
const CHECK_MS = 250
const RETRY_MS = 10_000

interface Entry {
  /** Monotonic time of the last status, or of the moment at which this run first knew the member. */
  readonly heardMs: number
  /** The registry has listed the member in this run. A new store lists nobody. */
  readonly wasListed: boolean
}

export class AddressBook {
  readonly #init: AddressBookInit
  readonly #entries = new Map<NodeId, Entry>()
  #invitedTo: readonly string[]
  #savedText: string
  #saving: Promise<unknown> = Promise.resolve()
  #cancel: () => void = () => undefined
  #isStopped = false

  constructor(init: AddressBookInit) {
    this.#init = init
    const { addresses, members } = init.membership
    this.#invitedTo = addresses
    this.#savedText = JSON.stringify({ addresses, members })
    for (const { id } of members) this.#entries.set(id, { heardMs: init.clock.monotonicMs(), wasListed: false })
    this.#checkAfter(0)
  }

  /** Saves the last changes. Call it before the mesh stops. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancel()
    await this.#saving
    await this.#save()
  }

  #checkAfter(delayMs: number): void {
    if (this.#isStopped) return
    this.#cancel = this.#init.clock.schedule(delayMs, () => {
      this.#saving = this.#save().then((isSaved) => this.#checkAfter(isSaved ? CHECK_MS : RETRY_MS))
    })
  }

  async #save(): Promise<boolean> {
    const { config, membership, mesh, store, log } = this.#init
    this.#update()
    const known = new Map(mesh.knownPeers().map(({ id, addresses }) => [id, addresses]))
    const members = [...this.#entries.keys()].map((id) => ({ id, addresses: known.get(id) ?? [] }))
    // With port 0, the system has chosen one.
    const [port = '/tcp/0/'] = /\/tcp\/\d+\//.exec(mesh.addresses().join()) ?? []
    const current = { addresses: this.#invitedTo, members, listen: config.mesh.listen.replace('/tcp/0/', port) }
    const text = JSON.stringify(current)
    if (text === this.#savedText) return true
    try {
      await saveMembership(store, join(config.node.dataDir, MEMBERSHIP_FILE), { ...membership, ...current })
      this.#savedText = text
      return true
    } catch (error) {
      log.warn('cannot save the addresses of the members; retrying', { error })
      return false
    }
  }

  #update(): void {
    const { config, mesh, state, clock } = this.#init
    const nowMs = clock.monotonicMs()
    for (const { id } of mesh.knownPeers()) {
      if (!this.#entries.has(id)) this.#entries.set(id, { heardMs: nowMs, wasListed: false })
    }
    for (const { id, heardMs } of state.members.all()) this.#entries.set(id, { heardMs, wasListed: true })
    for (const [id, { heardMs, wasListed }] of this.#entries) {
      if (state.members.get(id) !== undefined || mesh.connectedPeers().includes(id)) continue
      const hasExpired = nowMs - heardMs >= config.tombstone.forgetAfterSeconds * 1000
      if (state.decisions.voids(id, 0) || (wasListed && !hasExpired)) this.#drop(id, this.#invitedTo)
      // The silence may be a long partition. The addresses of the invitation then lead back to the cluster.
      else if (hasExpired && state.ready) this.#drop(id, [])
    }
  }

  #drop(id: NodeId, dispensable: readonly string[]): void {
    const { config, mesh } = this.#init
    const dropped = mesh.forget(
      id,
      dispensable.filter((address) => !config.mesh.join.includes(address)),
    )
    this.#invitedTo = this.#invitedTo.filter((address) => !dropped.includes(address))
    this.#entries.delete(id)
  }
}
