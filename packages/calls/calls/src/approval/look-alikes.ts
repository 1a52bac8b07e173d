/** Finds names of tools that a person would read as other names. */
import { quoteText, spelledOut } from '@rollcall/protocol'

/** Cyrillic, Greek and rare Latin letters, each above the ASCII letter that it resembles. */
const OTHER = 'асԁеһіјӏорԛѕԝхуАВСЕНІЈКМОРЅТХУ αικνορυΑΒΕΗΙΚΜΝΟΡΤΧΥΖ ɑɡ'
const ASCII = 'acdehijlopqswxyABCEHIJKMOPSTXY aikvopuABEHIKMNOPTXYZ ag'

const NOT_ASCII = /[^ -~]/gu
const INVISIBLE = /\p{Default_Ignorable_Code_Point}/gu
/** Chinese and Japanese are missing, because they resemble no Latin letter and often touch one. */
const SIMILAR_ALPHABET = /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}\p{sc=Coptic}\p{sc=Lisu}]/u

export const lookAlikeWarning = (name: string): string | undefined => {
  const written = name.replace(NOT_ASCII, spelledOut)
  if (written === name) return undefined
  const visible = name.normalize('NFKC').replace(INVISIBLE, '')
  const read = visible.replace(NOT_ASCII, (char) => ASCII[OTHER.indexOf(char)] ?? char)
  if (read.match(NOT_ASCII) === null) return `the name looks like ${quoteText(read)}, but is written ${written}`
  const isMixed = visible.split(/\P{L}/u).some((word) => /\p{sc=Latin}/u.test(word) && SIMILAR_ALPHABET.test(word))
  return isMixed ? `the name mixes alphabets within a word: ${written}` : undefined
}
