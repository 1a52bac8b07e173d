/** Reads complete lists of entries from one node, which may be malicious. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { isJsonObject, type JsonObject } from '@rollcall/protocol'

type Reader = Pick<RollcallClient, 'read'>
type Pages = AsyncGenerator<readonly JsonObject[]>

const PAGE = 500
/** Enough for a million entries, ten times those of a node with 3 GB of memory. */
const PAGES_MAX = 2_000

/** Yields the pages of all registered entities. @throws RollcallError if they are not in ascending order or do not end. */
export const allEntities = (client: Reader): Pages => pagesOf(client, 'entities')

/** Yields the pages of all tombstones. @throws RollcallError if they are not in ascending order or do not end. */
export const allTombstones = (client: Reader): Pages => pagesOf(client, 'tombstones')

async function* pagesOf(client: Reader, list: 'entities' | 'tombstones'): Pages {
  let last = ''
  for (let count = 0; count < PAGES_MAX; count++) {
    const after = last === '' ? '' : `&after=${encodeURIComponent(last)}`
    const { [list]: listed } = await client.read(`/v1/${list}?limit=${PAGE}${after}`)
    const page = Array.isArray(listed) ? listed.filter(isJsonObject).slice(0, PAGE) : []
    if (page.length === 0) return
    for (const { entity_id } of page) {
      const id = String(entity_id)
      if (id <= last) throw new RollcallError('malformed', `invalid list of ${list}: ${id} follows ${last}`)
      last = id
    }
    yield page
  }
  throw new RollcallError('malformed', `invalid list of ${list}: more than ${PAGES_MAX} pages`)
}
