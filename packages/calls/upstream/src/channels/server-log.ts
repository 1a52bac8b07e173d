/** Passes what a local server prints to the log of the watcher, which it shares with the other servers. */
import type { Readable } from 'node:stream'
import { maskControls } from '@rollcall/protocol'
import { withoutSecrets } from '../secrets.ts'

/** Output without line breaks is passed on in pieces of this size. */
const LINE_CHARS_MAX = 16 * 1024

/** Starts each line of a server. */
export const logPrefixOf = (name: string): string => `[${maskControls(name)}] `

/** @param name undefined if the process runs only this server. */
export const passToLog = (output: Readable, name: string | undefined, secrets: readonly string[]): void => {
  const prefix = name === undefined ? '' : logPrefixOf(name)
  const write = (lines: readonly string[]): void => {
    if (lines.length === 0 || process.stderr.writableNeedDrain) return
    const hidden = withoutSecrets(lines.join('\n'), secrets).split('\n')
    process.stderr.write(hidden.map((line) => `${prefix}${line}\n`).join(''))
  }
  let rest = ''
  output.setEncoding('utf8').on('data', (piece: string) => {
    const lines = (rest + piece).split(/\r?\n|\r(?!$)/)
    rest = (lines.at(-1)?.length ?? 0) > LINE_CHARS_MAX ? '' : (lines.pop() ?? '')
    write(lines)
  })
  output.once('close', () => write(rest === '' ? [] : [rest]))
}
