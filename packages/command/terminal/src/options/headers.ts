/** Reads `--header`. No error shows a value. */

import { UsageError } from '../failure.ts'
import type { Environment } from '../home.ts'

const HEADER = /^\s*([\w!#$%&'*+.^`|~-]+)\s*:(.*)$/s
const VARIABLE = /\$\{(?:env:)?([A-Za-z_]\w*)\}|\$([A-Za-z_]\w*)/g

/** Turns lines such as `Authorization: Bearer $TOKEN` into `headers` of the file, where a variable has braces. @throws UsageError */
export const parseHeaders = (lines: readonly string[], environment: Environment): Record<string, string> =>
  Object.fromEntries(
    lines.map((line) => {
      const [, name, written = ''] = HEADER.exec(line) ?? []
      if (name === undefined)
        throw new UsageError("invalid header: expected NAME: VALUE, as in 'Authorization: Bearer $TOKEN'.")
      const value = written
        .replace(VARIABLE, (_, braced: string | undefined, bare: string) => {
          if (environment[braced ?? bare]?.trim()) return `\${${braced ?? bare}}`
          // What follows a bare dollar sign may be a part of a password.
          throw new UsageError(
            `the header ${name} names ${braced === undefined ? 'an environment variable' : `the environment variable ${braced}`}, which is not set or empty.`,
          )
        })
        .trim()
      if (value === '') throw new UsageError(`the header ${name} is empty.`)
      return [name.toLowerCase(), value]
    }),
  )
