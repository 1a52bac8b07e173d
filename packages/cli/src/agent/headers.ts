/** Headers for an endpoint, with values from the environment. No error shows a value. */
import type { Environment } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'

const HEADER = /^\s*([\w!#$%&'*+.^`|~-]+)\s*:(.*)$/s
const VARIABLE = /\$\{(?:env:)?([A-Za-z_]\w*)\}|\$([A-Za-z_]\w*)/g

/** Parses lines such as `Authorization: Bearer ${TOKEN}`. @throws UsageError */
export const parseHeaders = (lines: readonly string[], environment: Environment): Record<string, string> =>
  Object.fromEntries(
    lines.map((line) => {
      const [, name, written = ''] = HEADER.exec(line) ?? []
      if (name === undefined)
        throw new UsageError("invalid header: expected NAME: VALUE, as in 'Authorization: Bearer $TOKEN'.")
      const value = written
        .replace(VARIABLE, (_, braced: string | undefined, bare: string) => {
          const found = environment[braced ?? bare]?.trim()
          if (found) return found
          // What follows a bare dollar sign may be a part of a password.
          throw new UsageError(
            `the header ${name} names ${braced === undefined ? 'an environment variable' : `the environment variable ${braced}`}, which is not set or empty.`,
          )
        })
        .trim()
      if (/^[\t\x20-\x7e\xa0-\xff]+$/.test(value)) return [name.toLowerCase(), value]
      throw new UsageError(
        `the header ${name} is empty, or has a line break or another character that HTTP does not allow.`,
      )
    }),
  )
