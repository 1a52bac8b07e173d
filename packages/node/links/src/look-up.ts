/** Finds an entity by its id in the linked registries (X9). */
import { type Located, unansweredIn } from '@rollcall/module'
import { type EntityId, type Failure, fail, ok, type Result } from '@rollcall/protocol'
import { askLinks, type LinkAsker, reportOf } from './ask-links.ts'
import { failed } from './link-client.ts'
import { bestCopies } from './linked-search.ts'

export const findInLinks = async (asker: LinkAsker, id: EntityId, absent: Failure): Promise<Result<Located>> => {
  const asked = await askLinks(asker, { kind: 'id', id, offset: 0 }, 1)
  if (!asked.ok) return asked
  const { parts } = asked.value
  for (const part of parts)
    if ((await part.hits[0]?.verify(asker.set)) === false) part.failure = failed('its result failed verification')
  const unanswered = unansweredIn(reportOf(asked.value))
  const [best] = bestCopies(parts.flatMap(({ hits }) => hits))
  if (best !== undefined) return ok(best)
  if (unanswered.length === 0) return absent
  const message = `${absent.message}, but these links gave no valid answer: ${unanswered.join(', ')}`
  return fail(absent.code, message, { ...absent.details, unanswered })
}
