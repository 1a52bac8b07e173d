/** Keeps a copy of what matters of one kind of objects, by a list and the watches that follow it. */
import { backoffMs, pause, systemClock } from '@rollcall/client'
import type { JsonObject } from '@rollcall/protocol'
import { objectIn } from '../keys.ts'
import { type KubernetesApi, type Resource, StatusError } from './api.ts'

export interface MirrorListener<T> {
  /** @param versions of the one item that has changed, before and after. Undefined after a list. */
  onChange(versions?: readonly T[]): void
  onError(error: unknown): void
}

const RECONNECT = { baseMs: 500, capMs: 10_000 }
/** A proxy may end each watch at once. */
const WATCH_GAP_MS = 1_000

export class Mirror<T> {
  /** By `NAMESPACE/NAME`. Undefined before the first list. It is replaced only by a whole list, so a failure removes nothing. */
  items: Map<string, T> | undefined
  readonly #api: KubernetesApi
  readonly #resource: Resource
  readonly #pick: (object: JsonObject) => T | undefined

  /** @param pick returns undefined for an object that does not matter. */
  constructor(api: KubernetesApi, resource: Resource, pick: (object: JsonObject) => T | undefined) {
    this.#api = api
    this.#resource = resource
    this.#pick = pick
  }

  async follow(listener: MirrorListener<T>, signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        let version = await this.#list(signal)
        listener.onChange()
        for (; !signal.aborted; failures = 0) {
          const startMs = performance.now()
          version = await this.#watch(version, listener, signal)
          await pause(systemClock, Math.max(0, startMs + WATCH_GAP_MS - performance.now()), signal)
        }
      } catch (error) {
        // The server forgets old versions all the time. Only a row of such answers is a problem.
        const isExpired = error instanceof StatusError && error.status === 410 && failures < 3
        if (!signal.aborted && !isExpired) listener.onError(error)
      }
      await pause(systemClock, backoffMs(failures, Math.random(), RECONNECT), signal)
    }
  }

  /** Returns the version of the list. */
  async #list(signal: AbortSignal): Promise<string> {
    const items = new Map<string, T>()
    for (let next = ''; ;) {
      const page = await this.#api.list(this.#resource, next, signal)
      for (const object of page.items) put(items, object, this.#pick(object))
      next = page.next
      if (next !== '') continue
      this.items = items
      return page.version
    }
  }

  /** Returns the version of the last event. */
  async #watch(from: string, listener: MirrorListener<T>, signal: AbortSignal): Promise<string> {
    let version = from
    for await (const event of this.#api.watch(this.#resource, from, signal)) {
      const object = objectIn(event.object)
      version = String(objectIn(object.metadata).resourceVersion ?? version)
      if (event.type === 'BOOKMARK' || this.items === undefined) continue
      const versions = put(this.items, object, event.type === 'DELETED' ? undefined : this.#pick(object))
      if (versions.length > 0) listener.onChange(versions)
    }
    return version
  }
}

/** Returns the earlier and the new item, if they differ. */
const put = <T>(items: Map<string, T>, { metadata }: JsonObject, item: T | undefined): readonly T[] => {
  const { namespace, name } = objectIn(metadata)
  const id = `${namespace}/${name}`
  const before = items.get(id)
  if (item === undefined) items.delete(id)
  else items.set(id, item)
  return JSON.stringify(before) === JSON.stringify(item) ? [] : [before, item].filter((one) => one !== undefined)
}
