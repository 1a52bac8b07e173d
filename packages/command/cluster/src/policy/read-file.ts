/** Reads the file of `rollcall cluster apply`. Each error names its line. */

import type { WantedPolicy } from '@rollcall/access'
import { readInputFile, readInputStream } from '@rollcall/identity/node'
import { type FileProblem, fileProblem, parseTomlFile } from '@rollcall/node/config'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { lineOf } from './lines.ts'
import { PolicyReader, SHOWN_MAX } from './reader.ts'

export interface PolicyFile extends WantedPolicy {
  /** For faults that only the cluster can show. */
  errorFor(problems: readonly FileProblem[]): UsageError
}

/** @param given a path, or `-` for standard input. @throws UsageError */
export const readPolicyFile = async (terminal: Terminal, given: string): Promise<PolicyFile> => {
  const name = given === '-' ? 'standard input' : terminal.path(given, 'the policy file')
  const { text, document } = await parsed(name, given === '-')
  // A pipe whose first command has failed must not end every right.
  if (Object.keys(document).length === 0)
    throw new UsageError(`${name} has no policy; \`rollcall cluster export\` writes the present one`)
  const errorFor = (problems: readonly FileProblem[]): UsageError => {
    const shown = problems.slice(0, SHOWN_MAX).map(({ path, text: what }) => ({ line: lineOf(text, path), what }))
    const lines = shown.sort((one, other) => one.line - other.line).map(({ line, what }) => `line ${line}: ${what}`)
    const more = problems.length > SHOWN_MAX ? [`and ${problems.length - SHOWN_MAX} more`] : []
    return new UsageError(`invalid policy in ${name}, so nothing was changed: ${[...lines, ...more].join('; ')}`)
  }
  const reader = new PolicyReader()
  const policy = reader.read(document)
  if (reader.problems.length > 0) throw errorFor(reader.problems)
  return { ...policy, errorFor }
}

const parsed = async (
  name: string,
  isInput: boolean,
): Promise<{ readonly text: string; readonly document: object }> => {
  try {
    const bytes = isInput ? await readInputStream(process.stdin, name) : readInputFile(name)
    return parseTomlFile(bytes, name)
  } catch (error) {
    throw new UsageError(fileProblem(name, error, 'policy file'))
  }
}
