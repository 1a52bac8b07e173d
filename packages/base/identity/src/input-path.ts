/** Reads paths that no shell has prepared: those in files, in variables and after `--flag=`. */
import { join } from 'node:path'
import { fail, ok, type Result } from '@rollcall/protocol'

export interface InputPath {
  readonly path: string
  /** What the user should change. */
  readonly warning?: string
}

/** Removes the quotes that `docker run --env-file` and cmd.exe leave around a value. */
export const withoutQuotes = (text: string): string => /^(["'])((?:(?!\1).)*)\1$/s.exec(text)?.[2] ?? text

const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\p{Cc}/u, 'has a control character; in TOML, write a path with backslashes in single quotes'],
  [/^["'“”‘’]|["“”]$/, 'has a quote at its start or end; remove it'],
  [/^~[a-z_][\w.-]*\//i, 'starts with the home directory of another user; write the whole path'],
  [/^(?:\$\w+|%\w+%)|\$\{\w+\}/, 'has an environment variable that was not expanded; write its value'],
  [/\s#\s/, 'ends with a comment; move it to a line of its own'],
  ...(process.platform === 'win32' ? [] : [[/^[a-z]:\\/i, 'is for Windows, which this system is not'] as const]),
]

/** Expands `~` and removes quotes. Messages do not repeat the text, which may be a secret that was entered instead of its file. */
export const parsePath = (text: string, home: string): Result<InputPath> => {
  const unquoted = withoutQuotes(text)
  const path = /^~(?:[/\\]|$)/.test(unquoted) ? join(home, unquoted.slice(2)) : unquoted
  const [, mistake] = MISTAKES.find(([pattern]) => pattern.test(unquoted)) ?? []
  if (mistake !== undefined) return fail('validation_failed', `the path ${mistake}`)
  return ok(unquoted === text ? { path } : { path, warning: 'has quotes around it, which are ignored; remove them' })
}
