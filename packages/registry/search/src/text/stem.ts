/**
 * The English stemmer of Snowball ("Porter2", M. Porter, snowballstem.org): `translates`, `translation` and `translator` become
 * `translat`. Most words of other languages stay as they are.
 */

const EXCEPTIONS: ReadonlyMap<string, string> = new Map([
  ...([
    ['skis', 'ski'],
    ['skies', 'sky'],
    ['dying', 'die'],
    ['lying', 'lie'],
    ['tying', 'tie'],
    ['idly', 'idl'],
  ] as const),
  ...([
    ['gently', 'gentl'],
    ['ugly', 'ugli'],
    ['early', 'earli'],
    ['only', 'onli'],
    ['singly', 'singl'],
  ] as const),
  ...['sky', 'news', 'howe', 'atlas', 'cosmos', 'bias', 'andes'].map((word) => [word, word] as const),
])
const KEPT_AFTER_S = /^(?:inning|outing|canning|herring|earring|evening|proceed|exceed|succeed)$/

const REGION = /[aeiouy][^aeiouy]/
const SPECIAL_REGION = /^(?:gener|commun|arsen|univers|later|emerg|organ|inter|past)/
/** Ends with a short syllable: a vowel between consonants, or a vowel at the start before a consonant. */
const SHORT_END = /(?:[^aeiouy][aeiouy][^aeiouywxY]|^[aeiouy][^aeiouy])$/
const DOUBLE_END = /(?:bb|dd|ff|gg|mm|nn|pp|rr|tt)$/

type Suffixes = readonly (readonly [suffix: string, replacement: string])[]

/** Longest first: only the longest suffix of a word counts. */
const longestFirst = (rules: string): Suffixes =>
  rules
    .split(' ')
    .map((rule) => rule.split('>') as [string, string])
    .sort(([a], [b]) => b.length - a.length)

const STEP_2 = longestFirst(
  'tional>tion enci>ence anci>ance abli>able entli>ent izer>ize ization>ize ational>ate ation>ate ator>ate alism>al aliti>al alli>al fulness>ful ousli>ous ousness>ous iveness>ive iviti>ive biliti>ble bli>ble ogi>og ogist>og fulli>ful lessli>less li>',
)
const STEP_3 = longestFirst('tional>tion ational>ate alize>al icate>ic iciti>ic ical>ic ful> ness> ative>')
const STEP_4 = longestFirst(
  'al> ance> ence> er> ic> able> ible> ant> ement> ment> ent> ism> ate> iti> ous> ive> ize> ion>',
)

/** Stems of recent words. A lookup is twenty times faster than stemming. */
const known = new Map<string, string>()
const KNOWN_MAX = 32_768

/** The stem of a word in lower case. */
export const stem = (word: string): string => {
  const before = known.get(word)
  if (before !== undefined) return before
  // Not remembered, because every new agent can bring another number.
  if (word.length < 3 || !/^[a-z]+$/.test(word)) return word
  if (known.size === KNOWN_MAX) known.clear()
  const found = stemOf(word)
  known.set(word, found)
  return found
}

const stemOf = (word: string): string => {
  const exception = EXCEPTIONS.get(word)
  if (exception !== undefined) return exception
  const singular = withoutPlural(word.replace(/^y|(?<=[aeiouy])y/g, 'Y'))
  if (KEPT_AFTER_S.test(singular)) return singular
  const first = regionAfter(singular, SPECIAL_REGION.exec(singular)?.[0].length)
  const second = regionAfter(singular, undefined, first)
  const base = withoutInflection(singular, first).replace(/(?<=.[^aeiouy])[yY]$/, 'i')
  return withoutEnding(withoutDerivation(base, first, second), first, second).toLowerCase()
}

/** Start of what follows the first consonant after a vowel; the end of the word if nothing does. */
const regionAfter = (word: string, special: number | undefined, from = 0): number => {
  if (special !== undefined) return special
  const at = word.slice(from).search(REGION)
  return at === -1 ? word.length : from + at + 2
}

const withoutPlural = (word: string): string => {
  if (word.endsWith('sses')) return word.slice(0, -2)
  if (/ie[ds]$/.test(word)) return word.slice(0, word.length > 4 ? -2 : -1)
  return /[aeiouy].*[^us]s$/.test(word) && /[aeiouy].+s$/.test(word) ? word.slice(0, -1) : word
}

const withoutInflection = (word: string, first: number): string => {
  const [eed] = /eed(?:ly)?$/.exec(word) ?? []
  if (eed !== undefined) return word.length - eed.length >= first ? word.slice(0, 2 - eed.length) : word
  const [suffix] = /(?:ed|ing)(?:ly)?$/.exec(word) ?? []
  if (suffix === undefined || !/[aeiouy]/.test(word.slice(0, -suffix.length))) return word
  const base = word.slice(0, -suffix.length)
  if (/(?:at|bl|iz)$/.test(base)) return `${base}e`
  if (DOUBLE_END.test(base)) return /^[aeo]..$/.test(base) ? base : base.slice(0, -1)
  return base.length <= first && SHORT_END.test(base) ? `${base}e` : base
}

const withoutDerivation = (word: string, first: number, second: number): string => {
  const step2 = replaced(word, STEP_2, (start, suffix) => {
    if (start < first) return false
    if (suffix === 'li') return /[cdeghkmnrt]li$/.test(word)
    return suffix !== 'ogi' || word.endsWith('logi')
  })
  const step3 = replaced(step2, STEP_3, (start, suffix) => start >= (suffix === 'ative' ? second : first))
  return replaced(step3, STEP_4, (start, suffix) => start >= second && (suffix !== 'ion' || /[st]ion$/.test(step3)))
}

const replaced = (word: string, rules: Suffixes, applies: (start: number, suffix: string) => boolean): string => {
  const rule = rules.find(([suffix]) => word.endsWith(suffix))
  if (rule === undefined) return word
  const start = word.length - rule[0].length
  return applies(start, rule[0]) ? word.slice(0, start) + rule[1] : word
}

const withoutEnding = (word: string, first: number, second: number): string => {
  const start = word.length - 1
  if (word.endsWith('ll') && start >= second) return word.slice(0, -1)
  if (!word.endsWith('e')) return word
  return start >= second || (start >= first && !SHORT_END.test(word.slice(0, -1))) ? word.slice(0, -1) : word
}
