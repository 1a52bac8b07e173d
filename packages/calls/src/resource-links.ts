/** Remembers which service has given a caller a link to a resource. At `/mcp`, a request to read it names only the URI. */
import { createHash } from 'node:crypto'
import type { Principal } from '@rollcall/core'
import { isJsonObject, type JsonObject, type ServiceId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const LINKS_MAX = 50_000
/** So that one result does not push out the links of all other callers. */
const PER_RESULT_MAX = 1_000

/** Peers learn neither the URI nor the caller from it. */
export const linkKey = ({ subject }: Principal, uri: string): string =>
  createHash('sha256').update(`${subject} ${uri}`).digest('base64')

export class ResourceLinks {
  readonly #services = new LruMap<string, ServiceId>(LINKS_MAX)

  add(caller: Principal, service: ServiceId, { content }: JsonObject): void {
    const parts = Array.isArray(content) ? content.filter(isJsonObject) : []
    for (const { uri } of parts.filter(({ type }) => type === 'resource_link').slice(0, PER_RESULT_MAX))
      if (typeof uri === 'string') this.#services.set(linkKey(caller, uri), service)
  }

  serviceOf(key: string): ServiceId | undefined {
    return this.#services.get(key)
  }
}
