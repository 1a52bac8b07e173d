/**
 * Terms by which documents are found. Words are stemmed. Values that are compared as a whole (category, tag, label, name and
 * others) begin with a letter and a colon, which no word contains.
 */
import { foldText, foldVersion, isLabelKey, type Label } from '@rollcall/protocol'
import type { SearchDocument } from '../document.ts'
import { TAGS_MAX } from '../limits.ts'
import { FIELDS } from './fields.ts'
import { stem } from './stem.ts'
import { eachDocumentToken, fold, foldLabel, queryTokens, splitCamelCase } from './tokenizer.ts'

/** Bits of a set of fields. */
export const FIELD_BITS = 5

/** Impact of a payload, 0 for terms that are not words. */
export const impactOfPayload = (payload: number): number => payload >>> FIELD_BITS

export const categoryTerm = (category: string): string => `c:${foldLabel(category)}`
export const tagTerm = (tag: string): string => `t:${foldLabel(tag)}`
export const developerTerm = (developerId: string): string => `d:${foldLabel(developerId)}`
export const handleTerm = (handle: string): string => `h:${foldLabel(handle)}`
export const versionTerm = (version: string): string => `v:${foldVersion(version)}`
export const serviceTerm = (serviceId: string): string => `s:${serviceId}`
/** Valid keys contain no colon. Values are not cut, because long ones such as URLs differ at their end. */
export const labelTerm = ({ key, value }: Label): string =>
  value === undefined ? `l:${foldText(key)}` : `l:${foldText(key)}:${foldText(value)}`
export const fqanTerm = (fqan: string): string => `q:${fqanKey(fqan)}`
/** Names are equal if their words are: `Weather-Bot` and `weather bot`. */
export const nameTerm = (name: string): string => `n:${queryTokens(name).join(' ')}`
/**
 * Returns the terms under which a name is indexed and looked up: `AnyHost` equals both `any host` and `anyhost`. One term
 * without spaces would not do, because linked registries look for the first in our filter, and have it in
 * theirs.
 */
export const nameTerms = (name: string): string[] => {
  const term = nameTerm(name)
  const joined = splitCamelCase(name, false) === name ? term : nameTerm(fold(name))
  return joined === term ? [term] : [term, joined]
}
/** Distinguishes the name of a tool from that of an entity outside the index, which keeps the two in different tables. */
export const toolTerm = (term: string): string => (term.startsWith('n:') ? `o:${term.slice(2)}` : term)

/** An FQAN in the form in which FQANs are compared. */
export const fqanKey = (fqan: string): string => foldLabel(fqan).replace(/^(zns|agdns):\/\//, '')

/** Returns the payload of a word. Other terms have payload 0. */
export const packPayload = (impact: number, fields: number): number => (impact << FIELD_BITS) | fields

/** Calls `take` with the stem of each word of a field's values, in order, repeats included. */
export const eachWord = (values: readonly string[], take: (word: string) => void): void => {
  for (const value of values) eachDocumentToken(value, (word) => take(stem(word)))
}

/** The stems of the document's words, each once. */
const wordsOf = (document: SearchDocument): Set<string> => {
  const words = new Set<string>()
  for (const field of FIELDS) eachWord(field.values(document), (word) => words.add(word))
  return words
}

/** The terms that stand for whole values of the document. */
export const wholeTerms = (document: SearchDocument): string[] => {
  const terms = [...nameTerms(document.name), categoryTerm(document.category)]
  for (const tag of document.tags.slice(0, TAGS_MAX)) terms.push(tagTerm(tag))
  if (document.developerId !== undefined) terms.push(developerTerm(document.developerId))
  if (document.developerHandle !== undefined) terms.push(handleTerm(document.developerHandle))
  if (document.fqan !== undefined) terms.push(fqanTerm(document.fqan))
  const { version, labels, serviceId } = document
  if (version !== undefined && version !== '') terms.push(versionTerm(version))
  if (serviceId !== undefined) terms.push(serviceTerm(serviceId))
  if (labels === undefined) return terms
  for (const [key, value] of Object.entries(labels))
    if (isLabelKey(key)) terms.push(labelTerm({ key, value: undefined }), labelTerm({ key, value }))
  return terms
}

/** Returns the distinct terms of the document. */
export const documentTerms = (document: SearchDocument): Set<string> => {
  const terms = wordsOf(document)
  for (const term of wholeTerms(document)) terms.add(term)
  return terms
}
