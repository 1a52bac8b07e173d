/** Remembers which service has given a caller a link to a resource. At `/mcp`, a request to read it names only the URI. */
import { hash } from 'node:crypto'
import type { Principal } from '@rollcall/core'
import type { ServiceId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const LINKS_MAX = 50_000

/** Peers learn neither the URI nor the caller from it. */
export const linkKey = ({ subject }: Principal, uri: string): string => hash('sha256', `${subject} ${uri}`, 'base64')

export class ResourceLinks {
  readonly #services = new LruMap<string, ServiceId>(LINKS_MAX)

  add(caller: Principal, service: ServiceId, uris: readonly string[]): void {
    for (const uri of uris) this.#services.set(linkKey(caller, uri), service)
  }

  serviceOf(key: string): ServiceId | undefined {
    return this.#services.get(key)
  }
}
