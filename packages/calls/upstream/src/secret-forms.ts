/**
 * Finds a secret in the forms in which a server may repeat it: as it is, escaped for JSON, a URL or HTML, or in base64, as in the cursor
 * of a next page. It works on the text of JSON without parsing it, and leaves that valid.
 */
import { LruMap } from '@rollcall/utils'

interface Form {
  /** Every match has this text. Looking for it is many times faster than the pattern, and nearly always fails. */
  readonly anchor: string
  readonly pattern: RegExp
  /** For a place where the usual mark would break the syntax. */
  readonly mark?: string
}

/** The encoded forms of a shorter secret would turn up by chance. */
const ENCODED_CHARS_MIN = 8
const CACHED_MAX = 4_096
const ENTITIES: Readonly<Record<string, string>> = { '&': 'amp', '<': 'lt', '>': 'gt', '"': 'quot', "'": 'apos' }
/** JSON within JSON doubles the backslashes of an escape. */
const SLASHES = '\\\\{1,4}'

const hex = (code: number, digits: number): string =>
  code
    .toString(16)
    .padStart(digits, '0')
    .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`)

/** No encoder escapes letters and digits. Each has its own choice among the other characters, so any mix must match. */
const spellingsOf = (char: string): string => {
  if (/[a-z\d]/i.test(char)) return char
  const code = char.codePointAt(0) ?? 0
  const inJson = JSON.stringify(char).slice(1, -1)
  const all = [
    ...(inJson.length === 2 && inJson[0] === '\\' ? [SLASHES + RegExp.escape(inJson.slice(1))] : []),
    char
      .split('')
      .map((unit) => `${SLASHES}u${hex(unit.charCodeAt(0), 4)}`)
      .join(''),
    [...Buffer.from(char)].map((byte) => `%(?:25)?${hex(byte, 2)}`).join(''),
    `&#(?:0*${code}|x0*${hex(code, 1)});`,
    ...(ENTITIES[char] === undefined ? [] : [`&${ENTITIES[char]};`]),
    ...(char === ' ' ? ['\\+'] : []),
    ...(char === '/' ? [`${SLASHES}/`] : []),
    RegExp.escape(char),
  ]
  return `(?:${all.join('|')})`
}

const anchorOf = (text: string): string =>
  text.split(/[^a-z\d]+/i).reduce((longest, run) => (run.length > longest.length ? run : longest))

const formOf = (text: string, mark?: string): Form => ({
  anchor: anchorOf(text),
  pattern: new RegExp([...text].map(spellingsOf).join(''), 'g'),
  ...(mark !== undefined && { mark }),
})

/** Returns the characters of base64 that depend only on `bytes`, if `offset` bytes of their group come before them. */
const inBase64 = (bytes: Buffer, offset: number, alphabet: 'base64' | 'base64url'): string =>
  Buffer.concat([Buffer.alloc(offset), bytes])
    .toString(alphabet)
    .slice(Math.ceil((offset * 4) / 3), Math.floor(((offset + bytes.length) * 4) / 3))

/** The mark is the base64 of as many asterisks, so that the rest can still be decoded. */
const base64FormsOf = (secret: string): readonly Form[] =>
  [...new Set([secret, encodeURIComponent(secret.toWellFormed())])].flatMap((text) => {
    const bytes = Buffer.from(text)
    return [0, 1, 2].flatMap((offset) => {
      const mark = inBase64(Buffer.alloc(bytes.length, '*'), offset, 'base64')
      const spellings = new Set([inBase64(bytes, offset, 'base64'), inBase64(bytes, offset, 'base64url')])
      return [...spellings].map((spelling) => formOf(spelling, mark))
    })
  })

const formsOf = (whole: string): readonly Form[] => {
  // At its ends, these characters could be those of the JSON around it.
  const secret = whole.replace(/^["\\]+|["\\]+$/g, '')
  if (secret === '') return []
  if (secret.length < ENCODED_CHARS_MIN) return [formOf(secret)]
  // Digits may stand in JSON as a number, or be a part of a longer one by chance.
  const plain = /^\d+$/.test(secret)
    ? { anchor: secret, pattern: new RegExp(`(?<!\\d)${secret}(?!\\d)`, 'g'), mark: '0' }
    : formOf(secret)
  return [plain, ...base64FormsOf(secret)]
}

const cached = new LruMap<string, readonly Form[]>(CACHED_MAX)

/** Returns the same string if it has none of the secrets. */
export const hideSecrets = (text: string, secrets: readonly string[], usualMark = '…'): string => {
  let rest = text
  for (const secret of secrets)
    for (const { anchor, pattern, mark = usualMark } of cached.getOrCompute(secret, () => formsOf(secret)))
      if (rest.includes(anchor)) rest = rest.replace(pattern, mark)
  return rest
}

/** For a text that is still growing: leaves out an end that may become a secret with the next chunk. */
export const withoutBegunSecret = (text: string, secrets: readonly string[]): string => {
  const longest = Math.max(0, ...secrets.map(({ length }) => length))
  for (let start = Math.max(0, text.length - longest); start < text.length; start++) {
    const end = text.slice(start)
    if (secrets.some((secret) => secret.startsWith(end))) return text.slice(0, start)
  }
  return text
}
