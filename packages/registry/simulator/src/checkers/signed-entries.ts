import {
  beatCheck,
  type EntityId,
  type Entry,
  equalBytes,
  formatOf,
  type Operation,
  operationContent,
  parseProfile,
  recordIn,
  type SignatureCheck,
  type Tombstone,
  tombstoneFields,
  tombstoneIn,
} from '@rollcall/protocol'
import { allDormantOn } from '../world/entries.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/**
 * Checks that every entry on every node contains operations signed by the entity or its developer. Runs once per second, after
 * the step that changed the entry.
 */
class SignedEntries implements Checker {
  readonly name = signedEntries.name
  readonly #world: World
  readonly #changed = new Map<SimNode, Set<EntityId>>()

  constructor(world: World) {
    this.#world = world
  }

  changed(node: SimNode, id: EntityId): void {
    this.#changed.set(node, (this.#changed.get(node) ?? new Set<EntityId>()).add(id))
  }

  ended(node: SimNode): void {
    this.#changed.delete(node)
  }

  second(): void {
    for (const [node, ids] of this.#changed) {
      for (const id of ids) {
        const entry = node.runtime?.inside.state.entities.get(id)?.entry
        if (entry !== undefined) this.#check(node, id, entry)
      }
    }
    this.#changed.clear()
  }

  settled(): void {
    for (const node of this.#world.nodes)
      for (const tombstone of allDormantOn(node)) this.#check(node, tombstone.id, tombstone)
  }

  #check(node: SimNode, id: EntityId, entry: Entry): void {
    const invalid = this.#findInvalid(id, entry)
    if (invalid !== undefined) {
      this.#world.fail(this.name, `${node.name} stores a ${entry.kind} of ${this.#world.trace.of(id)} ${invalid}`)
    }
  }

  #findInvalid(id: EntityId, entry: Entry): string | undefined {
    const checks = formatOf(entry).checks(entry)
    if (!checks.ok || !this.#areSigned(checks.value)) return 'that its owner did not sign'
    const tombstone = tombstoneIn(entry)
    return tombstone === undefined ? this.#findInvalidBeat(id, entry) : this.#findWrongDeveloper(id, tombstone)
  }

  #findInvalidBeat(id: EntityId, entry: Entry): string | undefined {
    const record = recordIn(entry)
    if (record === undefined) return undefined
    const beat = this.#world.nodes
      .flatMap(({ runtime }) => runtime?.inside.state.entities.get(id)?.live.newest ?? [])
      .find((newest) => !this.#areSigned([beatCheck(newest, id, record.publicKey)]))
    return beat === undefined ? undefined : `with a beat of ${beat.timeMs} that it did not sign`
  }

  #findWrongDeveloper(id: EntityId, tombstone: Tombstone): string | undefined {
    const { registration } = tombstoneFields(tombstone)
    const developer = this.#world.entity(id)?.developerKey
    return registration === undefined || (developer !== undefined && isOwnedBy(registration, developer))
      ? undefined
      : 'signed by a developer who does not own it'
  }

  #areSigned(checks: readonly SignatureCheck[]): boolean {
    return checks.every((check) => this.#world.keys.isSigned(check))
  }
}

/** Returns true if the registration contains a proof of this developer. */
const isOwnedBy = (registration: Operation, developer: Uint8Array): boolean => {
  const content = operationContent(registration)
  const profile = content.ok ? parseProfile(content.value.body) : content
  const proof = profile.ok ? profile.value.developerProof : undefined
  return proof !== undefined && equalBytes(proof.publicKey, developer)
}

export const signedEntries: CheckerKind = {
  name: 'signed-entries',
  rule: 'I3: every record, beat and tombstone on every node is signed by an authorized key.',
  make: (world) => new SignedEntries(world),
}
