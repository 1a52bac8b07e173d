/** Writes the record of one entry: what its owner says, joined with what its endpoint says. */
import {
  type Ensured,
  type Entity,
  type EntityFields,
  type KeptRecord,
  lacksOwner,
  RollcallError,
} from '@rollcall/client'
import { cutText, type Json, type Signer } from '@rollcall/protocol'
import { instructionsOfAgent, toolsOfAgent } from '@rollcall/serving'
import { messageOf } from '../event.ts'
import { offeredFields } from '../offers/offer.ts'
import type { Described } from '../probes/description.ts'
import type { Target } from '../target.ts'
import { PublishedKey } from './published-key.ts'
import type { Registration, Registry } from './registry.ts'
import { withTokenMark } from './token-mark.ts'

/** The part in which the entries of a fleet and entities that report on themselves differ. */
export interface RecordRules extends Registration {
  /** Key of the watcher that vouches for the entry. */
  readonly watcher?: Signer
  /** That of the team, or of the secret of the service. Unlike the key of an instance, it outlasts each restart. */
  readonly serviceKey?: Signer | undefined
  fieldsOf(target: Target, described: Described, signal: AbortSignal): Promise<EntityFields>
  /** Returns true if `fieldsOf` now gives fields to which this refusal does not apply. */
  avoids?(error: RollcallError): boolean
  /** Returns fields to write next, now that the record is known. */
  afterWrite?(target: Target, written: EntityFields, entity: Entity): EntityFields | undefined
}

export interface Written {
  readonly outcome: Ensured
  readonly entity: Entity
  /** Why the record lacks what the endpoint says. */
  readonly problem: string | undefined
  /** Only a registration takes the proof of a developer, and this record is older. */
  readonly lacksDeveloper: boolean
  /** The URL of the record once showed the key that the entry still uses. */
  readonly hasPublishedKey: boolean
}

const SHORT_SUMMARY_CHARS = 200

/** The skills of a callable agent are tools, and one without skills has a tool too. */
const withToolsOfAgent = (target: Target, described: Described): Described => {
  if (!offeredFields(target, described).callable || described.agent === undefined) return described
  const instructions = instructionsOfAgent(described)
  const fields = { ...described.fields, tools: toolsOfAgent(described), ...(instructions && { instructions }) }
  return { ...described, fields }
}

export class RecordWriter {
  readonly #registry: Registry
  readonly #rules: RecordRules
  readonly #publishedKey: PublishedKey
  #registration: Registration
  record: KeptRecord

  constructor(registry: Registry, rules: RecordRules) {
    this.#registry = registry
    this.#rules = rules
    this.#publishedKey = new PublishedKey(registry)
    this.#registration = rules
    this.record = registry.recordOf(rules)
  }

  /** Makes the next write the first one again, which also undoes a deregistration. */
  reset(registration: Registration = this.#rules): void {
    this.#registration = registration
    this.record = this.#registry.recordOf(registration)
  }

  /** @param described called when it is the turn of this entry, so that waiting entries hold no tools. @throws RollcallError */
  write(
    target: Target,
    described: () => Described,
    {
      verdict,
      ...options
    }: { readonly signal: AbortSignal; readonly at?: string; readonly verdict?: Json | undefined },
  ): Promise<Written> {
    const { record } = this
    const rules = this.#rules
    const attempt = async (what: Described, problem?: string, hasVerdict = verdict !== undefined): Promise<Written> => {
      const wanted = await rules.fieldsOf(target, what, options.signal)
      const own = await this.#publishedKey.marked(wanted, target, { ...this.#registration, ...options, id: record.id })
      const fields = {
        ...(await withTokenMark(own, record.id, this.#registry.tokenOf(this.#registration))),
        ...offeredFields(target, what),
        ...(hasVerdict && verdict !== undefined && { verdict }),
      }
      try {
        const { outcome, entity } = await record.write(fields, options)
        const further = rules.afterWrite?.(target, fields, entity)
        if (further !== undefined) await record.write({ ...fields, ...further }, options)
        const lacksDeveloper = lacksOwner(entity, rules.register)
        return { outcome, entity, problem, lacksDeveloper, hasPublishedKey: this.#publishedKey.isInUse }
      } catch (error) {
        if (!(error instanceof RollcallError) || error.retryable || record.isEnd(error)) throw error
        if (rules.avoids?.(error)) return attempt(what, problem, hasVerdict)
        // Somebody else has registered it, perhaps in a form that this watcher cannot update. Its heartbeats must go on.
        if (hasVerdict && fields.name === undefined)
          return attempt(
            what,
            target.check === 'none'
              ? `it is shown as healthy, although nothing checks it: ${messageOf(error)}`
              : problem,
            false,
          )
        // Quotas reject long values. The entity is listed without them.
        const { tools, instructions, summary, ...short } = what.fields
        if (problem !== undefined || !(tools ?? instructions ?? summary)) throw error
        const rest = { ...short, ...(summary !== undefined && { summary: cutText(summary, SHORT_SUMMARY_CHARS) }) }
        const why = cutText(`the tools are not registered: ${messageOf(error)}`, 180)
        return attempt({ ...what, fields: rest, isWhole: false }, why, hasVerdict)
      }
    }
    return this.#registry.pass(record, () => {
      options.signal.throwIfAborted()
      return attempt(withToolsOfAgent(target, described()))
    })
  }
}
