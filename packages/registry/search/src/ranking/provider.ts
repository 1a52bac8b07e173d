import { sha256, uint32At, utf8 } from '@rollcall/protocol'
import type { SearchDocument } from '../document.ts'

/**
 * Returns a number of 53 bits for the provider of a document, because searches compare numbers faster than text. A document
 * without a provider is its own.
 *
 * With a simpler hash, anyone could choose a host that counts as another provider. Here that takes 2^53 attempts, and only costs
 * the other provider its reserved place among the first hits.
 */
export const providerOf = ({ provider, id }: SearchDocument): number => {
  const hash = sha256(utf8(provider ?? id))
  return uint32At(hash, 0) * 2 ** 21 + (uint32At(hash, 4) >>> 11)
}
