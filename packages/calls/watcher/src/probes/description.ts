/** What an endpoint has said about itself. It is kept, so that a record can be repaired without a further reading. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { EntityFields } from '@rollcall/client'
import { isJsonObject } from '@rollcall/protocol'
import type { Agent } from '@rollcall/serving'
import { below } from '@rollcall/upstream'
import { detectedFields } from '../probes/fields.ts'
import type { Detection } from '../probes/types.ts'

export interface Described {
  readonly fields: EntityFields
  /** The endpoint has told everything once, so that it has none of the fields that are missing here. */
  readonly isWhole: boolean
  /** The path that the given URL lacks. */
  readonly path?: string | undefined
  readonly agent?: Agent | undefined
}

export const NOT_DESCRIBED: Described = { fields: {}, isWhole: false }

export class Description {
  /** The tools of a thousand servers would take hundreds of megabytes as objects. Buffers would each hold 16 KiB. */
  #packed: string | undefined
  #path: string | undefined
  #agent: Agent | undefined
  #isMcp = false

  /** Each call of a tool needs it, so it is kept unpacked too. */
  get path(): string | undefined {
    return this.#path
  }

  get agent(): Agent | undefined {
    return this.#agent
  }

  get isMcp(): boolean {
    return this.#isMcp
  }

  get value(): Described {
    if (this.#packed === undefined) return NOT_DESCRIBED
    return JSON.parse(inflateRawSync(Buffer.from(this.#packed, 'latin1')).toString())
  }

  /** Takes the reading of a living endpoint, and keeps what that leaves open. Returns true if anything has changed. */
  add(detection: Detection): boolean {
    const { outcome, kind, tools, problem, guessedPath } = detection
    const isWhole = outcome === 'answers' && problem === undefined && (kind === 'http' || tools !== undefined)
    const before = isWhole ? NOT_DESCRIBED : this.value
    const described: Described = {
      fields: { ...before.fields, ...detectedFields(detection) },
      isWhole: isWhole || before.isWhole,
      path: guessedPath === '/mcp' ? guessedPath : undefined,
      agent: detection.agent ?? before.agent,
    }
    const packed = deflateRawSync(JSON.stringify(described), { level: 1 }).toString('latin1')
    const hasChanged = packed !== this.#packed
    this.#packed = packed
    this.#path = described.path
    this.#agent = described.agent
    this.#isMcp = typeof described.fields.transport === 'string'
    return hasChanged
  }
}

/** Returns the fields of a record. What the owner says wins, and the capabilities of both are kept. */
export const withOwners = (detected: EntityFields, owners: EntityFields, path: string | undefined): EntityFields => {
  const [first, second] = [detected.capability_summary, owners.capability_summary]
  return {
    ...detected,
    ...owners,
    ...(isJsonObject(first) && isJsonObject(second) && { capability_summary: { ...first, ...second } }),
    ...(path !== undefined && owners.entity_url && { entity_url: below(owners.entity_url, path) }),
  }
}
