/** Shows the characters of a text that a model reads and a person does not see. Browsers load this file, so it imports nothing. */

/** Characters that show as nothing or as a plain space, or that control a terminal. */
const INVISIBLE = String.raw`[[\p{Default_Ignorable_Code_Point}\p{Cc}\p{Cf}\p{Co}\p{Cs}\p{Z}\u2800]--[ \n]]`

/** @param scripts codes of ISO 15924, with spaces between them. */
const letterOf = (scripts: string): string =>
  String.raw`[[[\p{L}\p{M}]&&[${scripts.replace(/\w+ ?/g, (code) => String.raw`\p{scx=${code.trim()}}`)}]]--${INVISIBLE}]`

/** Where an invisible character is ordinary spelling. Each needs a visible neighbor, so a run of them never passes. */
const SPELLING = [
  // Whole emoji, with their joiners, selectors and the tags of three flags.
  String.raw`(?=\p{Emoji})\p{RGI_Emoji}`,
  String.raw`(?<=\p{Extended_Pictographic})[\ufe0e\ufe0f]`,
  // Joiners choose the shapes of letters in Persian and in the scripts of India.
  String.raw`(?<=${letterOf('Arab Syrc Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Mymr Khmr')})[\u200c\u200d]`,
  // A mark of direction keeps punctuation on the right side of a word.
  String.raw`(?<=${letterOf('Arab Hebr')}\p{P}?)[\u200e\u200f\u061c]`,
  // These scripts have no spaces between words.
  String.raw`(?<=${letterOf('Thai Laoo Khmr Mymr')})\u200b(?=${letterOf('Thai Laoo Khmr Mymr')})`,
  // Variants of a letter, as in Japanese names.
  String.raw`(?<=\p{Ideographic})[\ufe00-\ufe02\u{e0100}-\u{e011f}]`,
  String.raw`(?<=${letterOf('Mong')})[\u180b-\u180f]`,
  // The spaces of French and Japanese.
  String.raw`(?<!\p{Z})[\u00a0\u2009\u202f\u3000](?=[^\s${INVISIBLE}])`,
]

const ANY_INVISIBLE = new RegExp(INVISIBLE, 'v')
/** Built on first use, because the list of all emoji would slow down each start. */
let spellingOrHidden: RegExp | undefined
/** Tag characters mirror ASCII, and can hide whole sentences. */
const TAGS_OR_OTHER = /([\u{e0020}-\u{e007e}]+)|./gsu

/** Splits a text. The parts at odd places are runs of hidden characters, spelled out. */
export const revealedParts = (text: string): readonly string[] => {
  if (!ANY_INVISIBLE.test(text)) return [text]
  spellingOrHidden ??= new RegExp(`${SPELLING.join('|')}|(${INVISIBLE}+)`, 'gv')
  const parts: string[] = []
  let end = 0
  for (const { 1: run, index } of text.matchAll(spellingOrHidden)) {
    if (run === undefined) continue
    parts.push(text.slice(end, index), spelledRun(run))
    end = index + run.length
  }
  return [...parts, text.slice(end)]
}

/** Spells out invisible characters, except where they are ordinary spelling. */
export const revealed = (text: string): string => revealedParts(text).join('')

const spelledRun = (run: string): string =>
  run.replace(TAGS_OR_OTHER, (char, tags?: string) =>
    tags === undefined
      ? spelledOut(char)
      : `⟨hidden: ${[...tags].map((tag) => String.fromCharCode(codeOf(tag) - 0xe0000)).join('')}⟩`,
  )

export const spelledOut = (char: string): string => `⟨U+${codeOf(char).toString(16).toUpperCase().padStart(4, '0')}⟩`

const codeOf = (char: string): number => char.codePointAt(0) ?? 0
