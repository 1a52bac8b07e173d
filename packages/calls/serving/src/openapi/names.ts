/** Names of tools and of their arguments, in the form that the strictest providers of models accept. */
import { hash } from 'node:crypto'

export const CHARS_MAX = 64
const HASH_CHARS = 8

/** @param source what tells it from other things that would get this name. */
export const withHash = (name: string, source: string): string =>
  `${name.slice(0, CHARS_MAX - HASH_CHARS - 1)}_${hash('sha256', source).slice(0, HASH_CHARS)}`

/** Returns at most 64 letters, digits, `_` and `-`. A text that has this form stays as it is. */
export const plainName = (text: string): string => {
  const name = text
    .split(/[^\w-]+/)
    .filter(Boolean)
    .join('_')
  return name === '' || name.length > CHARS_MAX ? withHash(name, text) : name
}
