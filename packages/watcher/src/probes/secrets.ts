/** A local server may repeat its arguments or variables, as in the default of a parameter. Records reach every reader. */
import type { Environment } from '../input.ts'

export const likelySecrets = (command: readonly string[], variables: Environment): readonly string[] =>
  [...command.slice(1).map((word) => word.replace(/^--?[\w-]+=/, '')), ...Object.values(variables)].flatMap(
    (text = '') => (text.length >= 12 && /\d/.test(text) ? [text] : []),
  )

/** Replaces the secrets in all texts of a JSON value. */
export const withoutSecrets = <T>(value: T, secrets: readonly string[] = []): T => {
  const clean = (_: string, member: unknown): unknown =>
    typeof member === 'string' ? secrets.reduce((text, secret) => text.replaceAll(secret, '…'), member) : member
  return secrets.length === 0 ? value : JSON.parse(JSON.stringify(value, clean))
}
