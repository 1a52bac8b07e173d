/**
 * The ids of the tasks of one instance (R14). An id carries the server's own name for the task, so the watcher needs no storage. The
 * server sees all callers as one, so the seal binds that name to the caller who began the task.
 */

import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { hostname } from 'node:os'
import { type EntityId, formatHandle, type Handle, holderDigits } from '@rollcall/protocol'
import { base58 } from '@scure/base'
import { decode, encode } from 'cborg'

/** How a server knows a task. */
export interface TaskName {
  /** Empty if the agent has answered with a plain message. */
  readonly taskId: string
  /** For the task of a tool, the time of its creation. Either tells it from a later task with the same id. */
  readonly contextId: string
  /** The host of the pod that has the task, behind a Service of Kubernetes. */
  readonly pod: string
}

export interface Opened extends TaskName {
  /** The task began at this server, and not at another instance of the service. Only then does "unknown" mean that it is lost. */
  readonly isFromHere: boolean
}

const MAC_BYTES = 12
const PAYLOAD_BYTES_MAX = 1_024
const PLACE_BYTES = 4
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/

/** Models must copy an id, and most agents name their tasks with UUIDs. */
const packed = (text: string): string | Uint8Array =>
  UUID.test(text) ? Uint8Array.fromHex(text.replaceAll('-', '')) : text
const unpacked = (field: string | Uint8Array): string =>
  typeof field === 'string' ? field : field.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')

export class TaskIds {
  /** As the latest request has said. A node of 0.6.0 asks for ids without a seal while it has not heard from some member. */
  areLasting = false
  readonly #holder: string
  readonly #key: Uint8Array
  readonly #address: () => string | undefined

  /** @param key the same for all instances of the service, and after each restart. */
  constructor(instance: EntityId, key: Uint8Array, address: () => string | undefined) {
    this.#holder = holderDigits(instance)
    this.#key = key
    this.#address = address
  }

  /** Returns the part that stays the same in all ids of one task. */
  newOwn(): string {
    return randomBytes(10).toString('hex')
  }

  /** @param owner the only one for whom `open` succeeds. */
  format(own: string, owner: string, name: TaskName | undefined, seen?: string): string {
    const short = { holder: this.#holder, own }
    if (name === undefined) return formatHandle(short)
    const payload = encode([packed(name.taskId), packed(name.contextId), name.pod, this.#place()])
    if (payload.length > PAYLOAD_BYTES_MAX) return formatHandle(short)
    return formatHandle({
      ...short,
      seal: base58.encode(Buffer.concat([this.#mac(own, owner, payload), payload])),
      seen,
    })
  }

  /** Returns undefined for an id that has no seal, was changed, or belongs to somebody else. */
  open({ holder, own, seal = '' }: Handle, owner: string): Opened | undefined {
    const bytes = base58.decode(seal)
    const [mac, payload] = [bytes.subarray(0, MAC_BYTES), bytes.subarray(MAC_BYTES)]
    if (mac.length < MAC_BYTES || !timingSafeEqual(mac, this.#mac(own, owner, payload))) return undefined
    const [taskId, contextId, pod, place] = decode(payload)
    const isFromHere = holder === this.#holder || this.#place().equals(place)
    return { taskId: unpacked(taskId), contextId: unpacked(contextId), pod, isFromHere }
  }

  #mac(own: string, owner: string, payload: Uint8Array): Buffer {
    return createHmac('sha256', this.#key)
      .update(JSON.stringify([own, owner]))
      .update(payload)
      .digest()
      .subarray(0, MAC_BYTES)
  }

  /** `rollcall run` is a new instance at each start. Replicas often have one address, such as that of the loopback. */
  #place(): Buffer {
    return createHash('sha256').update(`${hostname()} ${this.#address()}`).digest().subarray(0, PLACE_BYTES)
  }
}
