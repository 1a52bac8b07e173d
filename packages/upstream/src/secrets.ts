/** A local server may repeat its arguments or variables, as in the default of a parameter. Records reach every reader. */
import { cutText } from '@rollcall/protocol'
import type { Environment, RequestOptions } from './types.ts'

/** Such as `eu-central-1` and `gpt-4o-mini`, which a schema may offer as a choice. */
const isPlainName = (text: string): boolean =>
  text.includes('-') && text.split(/[-.]/).every((word) => /^(?:[a-z]+\d?|\d{1,4}|[a-z\d]{1,3})$/.test(word))

export const likelySecrets = (command: readonly string[], variables: Environment): readonly string[] => {
  const named = namedSecrets(command, variables)
  return [...command.slice(1).map((word) => word.replace(/^--?[\w-]+=/, '')), ...Object.values(variables)].flatMap(
    (text = '') => (text.length >= 12 && /\d/.test(text) && (named.includes(text) || !isPlainName(text)) ? [text] : []),
  )
}

export const isSecretName = (name: string): boolean =>
  /secret|passw|passphrase|credential|api_?key|(?:^|[^a-z])(?:\w*token|key|pat|pwd|pass|auth|authorization|bearer|cookie|sig|signature|dsn|jwt)$/i.test(
    name.replace(/([a-z])([A-Z])/g, '$1_$2'),
  )

/** For logs and errors. A password may be a plain word such as `postgres`, which a description has to keep. */
export const namedSecrets = (command: readonly string[] = [], variables: Environment = {}): readonly string[] => {
  const options = command.map((word, at) => /^(-[\w-]+)=(.*)$/s.exec(word)?.slice(1) ?? [command[at - 1], word])
  return [...options, ...Object.entries(variables)]
    .flatMap(([name = '', text = '']) => [
      isSecretName(name) ? text : '',
      /\/\/[^/\s:]*:([^/\s]*)@/.exec(text)?.[1] ?? '',
    ])
    .filter(({ length }) => length >= 4)
}

/** Returns the values of headers, and their longer parts, such as the token after `Bearer`. */
export const headerSecrets = (headers: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(headers)
    .filter(([name]) => name.toLowerCase() !== 'host')
    .flatMap(([, value]) => [value, ...value.split(/[\s;,=]+/).filter((part) => part.length > 7)])
    .filter(Boolean)

export const hideSecrets = (text: string, secrets: readonly string[]): string =>
  secrets.reduce((rest, secret) => rest.replaceAll(secret, '…'), text)

/** Replaces the secrets in all texts of a JSON value. A tool keeps its name, which may well be an argument. */
export const withoutSecrets = <T>(value: T, secrets: readonly string[] = []): T => {
  function clean(this: object, key: string, member: unknown): unknown {
    if (typeof member !== 'string' || (key === 'name' && 'inputSchema' in this)) return member
    return hideSecrets(member, secrets)
  }
  return secrets.length === 0 ? value : JSON.parse(JSON.stringify(value, clean))
}

/** Two such texts fit into the health data of a heartbeat in any script. */
const CAUSE_BYTES_MAX = 400

/** Errors may quote what a server sent, and a server may repeat a header. */
export const publishable = (text: string, { headers = {}, identity }: RequestOptions): string => {
  const hidden = hideSecrets(text, [...headerSecrets(headers), ...(identity?.secrets ?? [])])
  let line = cutText(hidden.replace(/(?<=\/\/)[^\s/]*@|\?\S+/g, '').replace(/[\s\p{Cc}]+/gu, ' '), CAUSE_BYTES_MAX)
  while (Buffer.byteLength(JSON.stringify(line)) > CAUSE_BYTES_MAX) line = cutText(line, [...line].length - 20)
  return line
}
