/**
 * Notices that a record shows a key in its URL, as earlier releases wrote it. The next write removes the key, but readers have seen
 * it. A label therefore tells `rollcall doctor` about it, until the entry has another key.
 */
import { createHash } from 'node:crypto'
import { type EntityFields, RollcallError } from '@rollcall/client'
import { type EntityId, PUBLISHED_KEY_LABEL, utf8 } from '@rollcall/protocol'
import type { Target } from '../target.ts'
import type { Registration, Registry } from './registry.ts'

const MARK_CHARS = 16

export class PublishedKey {
  /** The present key of the entry was published. */
  isInUse = false
  readonly #registry: Registry
  /** The record before the first write. */
  #before: Pick<EntityFields, 'entity_url' | 'labels'> | undefined

  constructor(registry: Registry) {
    this.#registry = registry
  }

  /** Returns the fields with or without the label. @throws RollcallError if no node tells what the record says. */
  async marked(
    fields: EntityFields,
    { address, secrets = [], self }: Target,
    { id, signer, token, signal }: Registration & { readonly id: EntityId; readonly signal: AbortSignal },
  ): Promise<EntityFields> {
    this.isInUse = false
    // A fleet writes all labels, so it drops the mark without looking.
    if (address === undefined || (secrets.length === 0 && self === undefined)) return fields
    this.#before ??= await this.#registry
      .clientOf(signer, token)
      .get(id, { consistency: 'local', signal })
      .then(
        ({ entity_url: url = '', labels = {} }) => ({ entity_url: url, labels }),
        (error: unknown) => (error instanceof RollcallError && !error.retryable ? {} : Promise.reject(error)),
      )
    const { [PUBLISHED_KEY_LABEL]: earlier, ...others } = this.#before.labels ?? {}
    // A plain hash would let readers guess a short key.
    const markOf = (key: string): string =>
      createHash('sha256')
        .update(signer.sign(utf8(`${PUBLISHED_KEY_LABEL} ${key}`)))
        .digest('hex')
        .slice(0, MARK_CHARS)
    const wasShown = (key: string): boolean =>
      this.#before?.entity_url?.includes(key) === true && !fields.entity_url?.includes(key)
    const key = secrets.find((one) => wasShown(one) || (earlier !== undefined && markOf(one) === earlier))
    this.isInUse = key !== undefined
    if ((key ?? earlier) === undefined) return fields
    return { ...fields, labels: { ...(fields.labels ?? others), ...(key && { [PUBLISHED_KEY_LABEL]: markOf(key) }) } }
  }
}
