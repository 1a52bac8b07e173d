/** The record of an entity that reports on itself. Its owner may also write it with `register` and `update`. */
import { basename } from 'node:path'
import { type Entity, type EntityFields, RollcallError } from '@rollcall/client'
import { cutText, type EntityId, entityIdOf, isJsonObject, LIMITS } from '@rollcall/protocol'
import { dialable } from '@rollcall/upstream'
import { type Described, withOwners } from '../probes/description.ts'
import { summaryOfInstructions } from '../probes/fields.ts'
import type { Self, Target } from '../target.ts'
import type { RecordRules } from './record-writer.ts'
import type { Registry } from './registry.ts'

/** A restore can bring back a text that the endpoint had earlier, which must not pass for the owner's. */
const TEXTS_MAX = 16

export class OwnRecord implements RecordRules {
  readonly signer: Self['signer']
  readonly serviceKey: Self['serviceKey']
  readonly register: Self['register']
  readonly #id: EntityId
  readonly #sharesRecord: boolean
  readonly #registry: Registry
  /** Summaries and versions that this process has written, the latest last. */
  #texts: readonly string[] = []
  #suffix = ''

  constructor({ signer, serviceKey, register, sharesRecord }: Self, registry: Registry) {
    this.signer = signer
    this.serviceKey = serviceKey
    this.register = register
    this.#id = entityIdOf(register.type ?? 'agent', signer.publicKey)
    this.#sharesRecord = sharesRecord
    this.#registry = registry
  }

  async fieldsOf(target: Target, { fields, path }: Described, signal: AbortSignal): Promise<EntityFields> {
    if (this.#sharesRecord) {
      const detected = Object.keys(fields).length === 0 ? {} : this.#besideOwners(fields, await this.#held(signal))
      return withOwners(detected, target.fields, path)
    }
    const name = fields.name ?? (await this.#held(signal))?.name ?? addressOf(target)
    const unique = name.endsWith(this.#suffix) ? name : cutText(name, LIMITS.nameCharsMax - 7) + this.#suffix
    return withOwners({ ...fields, name: unique }, target.fields, path)
  }

  /** Servers of one make share their name. */
  avoids({ code }: RollcallError): boolean {
    if (code !== 'conflict_duplicate_name' || this.#sharesRecord || this.#suffix !== '') return false
    this.#suffix = `-${this.#id.slice(-6)}`
    return true
  }

  afterWrite(_: Target, { summary, version }: EntityFields, _entity: Entity): undefined {
    const texts = [summary, version].flatMap((text) => text ?? [])
    this.#texts = [...this.#texts.filter((text) => !texts.includes(text)), ...texts].slice(-TEXTS_MAX)
  }

  /** Returns an empty record if there is none, and undefined if no registry tells. */
  #held(signal: AbortSignal): Promise<EntityFields | undefined> {
    return this.#registry
      .clientOf(this.signer)
      .get(this.#id, { consistency: 'local', signal })
      .catch((error: unknown) => (error instanceof RollcallError && !error.retryable ? {} : undefined))
  }

  /** Leaves out what would replace the words of the owner. */
  #besideOwners(detected: EntityFields, held: EntityFields | undefined): EntityFields {
    const { name: _, summary, version, capability_summary: protocols, ...rest } = detected
    if (held === undefined) return rest
    const isOwners = (text: string | null | undefined): boolean => Boolean(text) && !this.#texts.includes(text ?? '')
    const instructions = held.instructions ?? ''
    // Earlier releases write the whole instructions as the summary.
    const derived = [summaryOfInstructions(instructions), cutText(instructions, LIMITS.summaryCharsMax)]
    const isFromInstructions = derived.includes(held.summary ?? '')
    const capabilities = held.capability_summary ?? {}
    return {
      ...rest,
      ...(summary !== undefined && (isFromInstructions || !isOwners(held.summary)) && { summary }),
      ...(version !== undefined && !isOwners(held.version) && { version }),
      ...(isJsonObject(protocols) &&
        isJsonObject(capabilities) && { capability_summary: { ...protocols, ...capabilities } }),
    }
  }
}

/** Name of an endpoint that tells none. Arguments of a command may be secrets, and so may a host that is not published. */
const addressOf = ({ name, address, command, fields }: Target): string => {
  if (command !== undefined) return cutText(basename(command[0] ?? ''), LIMITS.nameCharsMax)
  return address && fields.entity_url ? cutText(new URL(dialable(address)).host, LIMITS.nameCharsMax) : name
}
