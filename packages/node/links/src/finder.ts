/** Widens the searches and look-ups of this registry to the links that a caller may use. */
import type { Asker, Finder } from '@rollcall/module'
import { fail, quoteText } from '@rollcall/protocol'
import type { LinkAsker } from './ask-links.ts'
import { searchWithLinks } from './linked-search.ts'
import type { LinkSet } from './links.ts'
import { findInLinks } from './look-up.ts'

export const withLinks = (set: LinkSet, local: Finder): Finder => {
  const linksOf = ({ context, request }: Asker): LinkAsker => ({
    context,
    request,
    set,
    links: set.openTo(request.principal),
  })
  return {
    ...local,
    search(asker, input, isFederated) {
      const caller = isFederated ? linksOf(asker) : undefined
      return caller?.links.length ? searchWithLinks(local, caller, input) : local.search(asker, input)
    },
    async entity(asker, id, where = {}) {
      const { registry = '', federated = false } = where
      if (registry !== '') {
        const caller = linksOf(asker)
        const links = caller.links.filter(({ name }) => name === registry)
        if (links.length === 0) return fail('not_found', `no link that you may use is named ${quoteText(registry)}`)
        const absent = fail('entity_not_found', `${id} is not registered in ${quoteText(registry)}`)
        return findInLinks({ ...caller, links }, id, absent)
      }
      const here = await local.entity(asker, id, where)
      if (here.ok || (here.code !== 'entity_not_found' && here.code !== 'entity_deregistered')) return here
      const isWanted = federated === 'if_shown' ? set.wasShown(asker.request.callerAddress, id) : federated
      const caller = linksOf(asker)
      return isWanted && caller.links.length > 0 ? findInLinks(caller, id, here) : here
    },
    hasLinks: (asker) => linksOf(asker).links.length > 0,
  }
}
