/** Reads the cases, and reads and writes their recorded results. README.md describes both files. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'

export interface Recorded {
  /** The code, with a question mark if the output is not as the case expects. */
  readonly result: string
  /** For an accepted call of a tool, what a script reads from its result. */
  readonly content?: string | undefined
}

/** Results of each case by its line, with one result for each release. */
export type Recording = ReadonlyMap<string, readonly Recorded[]>

const RECORDED = new URL('recorded.txt', import.meta.url)

const linesOf = (file: URL): string[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))

export const readCases = (): readonly string[] => {
  const cases = linesOf(new URL('cases.txt', import.meta.url))
  const repeated = cases.filter((line, at) => cases.indexOf(line) !== at)
  assert.deepEqual(repeated, [], 'a line names its case, so a repeated one needs a `note`')
  return cases
}

const readColumn = (column: string): Recorded => {
  const [result = '', content] = column.split(/ (.*)/)
  return { result, content }
}

const columnOf = ({ result, content }: Recorded): string => (content === undefined ? result : `${result} ${content}`)

export const readRecording = (): Recording =>
  new Map(
    linesOf(RECORDED).map((line) => {
      const columns = line.split('\t')
      return [columns.at(-1) ?? '', columns.slice(0, -1).map(readColumn)]
    }),
  )

export const writeRecording = (releases: readonly string[], recording: Recording): void => {
  const rows = [...recording].map(([line, results]) => [...results.map(columnOf), line].join('\t'))
  const head = `# Written by \`npm run record\`. The columns are ${releases.join(', ')} and the case.`
  writeFileSync(RECORDED, `${[head, ...rows].join('\n')}\n`)
}

/** Returns true for exit code 0, an opened socket, and a status of 2xx or 3xx. */
export const isAccepted = (result: string): boolean => /^(?:0|101|[23]\d\d)$/.test(result)

/** Returns true for a status of 4xx, and for the exit codes of usage, not found and rejected. A crash also exits with 1. */
export const isRefusal = (result: string): boolean => /^(?:4\d\d|[2-4])\??$/.test(result)

/** A case whose placeholders are filled. */
export class Case {
  /** The request or the command line. */
  readonly action: string
  readonly parts: readonly string[]

  constructor(line: string) {
    const [action = '', ...parts] = line.split(' | ')
    this.action = action
    this.parts = parts
  }

  /** Returns the rest of the part that starts with `word`. */
  part(word: string): string | undefined {
    return this.parts.find((part) => `${part} `.startsWith(`${word} `))?.slice(word.length + 1)
  }

  get body(): string | undefined {
    return this.parts.find((part) => /^[{[]/.test(part)) ?? this.part('body')
  }
}

export interface Outcome {
  /** The status, the exit code or the signal. */
  readonly code: number | string
  readonly output: string
  /** Of a command that has ended. */
  readonly stdout?: string
  /** The header `Mcp-Session-Id` of a response. */
  readonly session?: string | undefined
}
