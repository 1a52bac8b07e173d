/** Finds the keys that the URLs of records show to every reader, or have shown. It names their places, and never their values. */
import { isJsonObject, type JsonObject, PUBLISHED_KEY_LABEL, splitUrl, withOpenUrls } from '@rollcall/protocol'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, passed } from './checks.ts'

const NAMED_MAX = 20
const REMEDY =
  'Replace each key at its server, because readers and backups keep what they have seen. A watcher of this version publishes no key; for any other record, set a URL without it with rollcall update.'

/** Returns undefined if there is nothing to say. */
export const checkPublishedKeys = async (
  pages: AsyncIterable<readonly JsonObject[]> | Iterable<readonly JsonObject[]>,
): Promise<Finding | undefined> => {
  const [keys, doubts] = [new Names(), new Names()]
  for await (const page of pages)
    for (const entity of page) {
      const places = [...withOpenUrls(entity).places]
      if (isJsonObject(entity.labels) && PUBLISHED_KEY_LABEL in entity.labels)
        places.push('an earlier URL, whose key is still in use')
      const [doubt] = splitUrl(String(entity.entity_url))?.hidden ?? []
      if (places.length > 0) keys.add(`${entity.name} (${places.join(', ')})`)
      else if (doubt !== undefined && entity.entity_url !== entity.relay_url)
        doubts.add(`${entity.name} (${doubt.place})`)
    }
  const doubtful = `if the URL of one of these has a key, replace it: ${doubts}`
  if (keys.isEmpty) return doubts.isEmpty ? undefined : passed(doubtful)
  return failed(`a key was published: ${keys}${doubts.isEmpty ? '' : `; ${doubtful}`}`, REMEDY, EXIT.failed)
}

class Names {
  readonly #first = new Set<string>()
  #more = 0

  add(name: string): void {
    if (this.#first.size < NAMED_MAX) this.#first.add(name)
    else if (!this.#first.has(name)) this.#more++
  }

  get isEmpty(): boolean {
    return this.#first.size === 0
  }

  toString(): string {
    return [...this.#first].join(', ') + (this.#more > 0 ? ` and ${this.#more} more` : '')
  }
}
