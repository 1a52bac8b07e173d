/** Formats of the settings of alerts. No cause quotes a URL or a secret. */
import { foldText, parseDeveloperId, parseLabel } from '@rollcall/protocol'
import type { Reading } from '@rollcall/settings'

const KEY_BYTES = { min: 24, max: 64 } as const

const readUrl = (text: string): Reading<string> => {
  if (text === '') return { value: '' }
  return /^https?:\/\/\S+$/i.test(text) && URL.canParse(text) ? { value: new URL(text).href } : { cause: '' }
}

const readSecrets = (text: string): Reading<string> => {
  const secrets = text.match(/\S+/g) ?? []
  for (const secret of secrets) {
    const [, base64] = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(secret) ?? []
    if (base64 === undefined)
      return { cause: `create one with: node -p "'whsec_' + crypto.randomBytes(32).toString('base64')"` }
    const { length } = Buffer.from(base64, 'base64')
    if (length < KEY_BYTES.min || length > KEY_BYTES.max) return { cause: `it has ${length} bytes` }
  }
  return { value: secrets.join(' ') }
}

const readTeam = (text: string): Reading<string> => {
  const team = foldText(text).replace(/^@/, '')
  return parseDeveloperId(team) !== undefined || /^[a-z0-9][a-z0-9-]*$/.test(team) ? { value: team } : { cause: '' }
}

const readLabel = (text: string): Reading<string> => {
  const label = parseLabel(text)
  return label.ok ? { value: text } : { cause: label.message }
}

export const SETTING_FORMATS = {
  receiver_url: { words: 'empty or a URL that starts with http:// or https://', read: readUrl },
  receiver_name: {
    words: 'at most 64 letters, digits, spaces, dots, hyphens and underscores',
    read: (text: string): Reading<string> => (/^[\p{L}\p{N} ._-]{0,64}$/u.test(text) ? { value: text } : { cause: '' }),
  },
  signing_secret: {
    words: `empty or whsec_ and the base64 of ${KEY_BYTES.min} to ${KEY_BYTES.max} bytes; during a rotation two, separated by a space`,
    read: readSecrets,
  },
  team: { words: 'the id or the handle of a developer', read: readTeam },
  label: { words: 'a label such as env:prod, or its key alone', read: readLabel },
} as const
