/** Shows the characters of a text that a model reads and a person does not see. */

/** Characters that show as nothing or as a plain space, or that control a terminal. */
const INVISIBLE = /(?![ \n])[\p{Default_Ignorable_Code_Point}\p{Cc}\p{Cf}\p{Co}\p{Cs}\p{Z}\u2800]/gu
const TAGS = /[\u{e0020}-\u{e007e}]+/gu

/** Spells out invisible characters. Tag characters mirror ASCII, and can hide whole sentences. */
export const revealed = (text: string): string =>
  text
    .replace(TAGS, (run) => `⟨hidden: ${[...run].map((tag) => String.fromCharCode(codeOf(tag) - 0xe0000)).join('')}⟩`)
    .replace(INVISIBLE, spelledOut)

export const spelledOut = (char: string): string => `⟨U+${codeOf(char).toString(16).toUpperCase().padStart(4, '0')}⟩`

const codeOf = (char: string): number => char.codePointAt(0) ?? 0
