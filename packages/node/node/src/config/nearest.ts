import { nearestName } from '@rollcall/protocol'

/** Returns the name that a mistyped one most likely means: one with few other letters, or else one with further words. */
export const nearest = (text: string, names: readonly string[]): string | undefined => {
  const wordsOf = (name: string): readonly string[] => name.toLowerCase().split(/[._-]/)
  const longer = names.filter((name) => wordsOf(text).every((word) => wordsOf(name).includes(word)))
  return nearestName(text, names) ?? longer.toSorted((a, b) => a.length - b.length)[0]
}
