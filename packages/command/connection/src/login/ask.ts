/** Reads what a person enters, or what a script pipes in. */
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { LOGIN_LIMITS } from '@rollcall/protocol'
import { terminalLine, UsageError } from '@rollcall/terminal'

const LINE_BYTES_MAX = 1024 * 1024

/** Returns one line, or nothing if the input ends first or has no end. @param isSecret a terminal does not show what is typed. */
export const askLine = (question: string, isSecret: boolean): Promise<string> =>
  new Promise((resolve) => {
    const terminal = isSecret && process.stdin.isTTY === true
    const output = new Writable({ write: (_piece, _encoding, done) => done() })
    const lines = createInterface({ input: process.stdin, output, terminal })
    if (process.stdin.isTTY === true) process.stderr.write(terminalLine(question))
    // readline would keep a line of any length.
    let size = 0
    const count = (piece: string | Buffer): void => {
      size += piece.length
      if (size > LINE_BYTES_MAX) lines.close()
    }
    process.stdin.on('data', count)
    lines.once('line', (line) => {
      resolve(line.trim())
      lines.close()
    })
    // The terminal sends no signal while it hides the input.
    lines.once('SIGINT', () => {
      lines.close()
      process.kill(process.pid, 'SIGINT')
    })
    lines.once('close', () => {
      process.stdin.off('data', count)
      if (terminal) process.stderr.write('\n')
      resolve('')
    })
  })

/** A key from a pipe may have several lines, as a file with a private key has. @throws UsageError */
export const askKey = async (): Promise<string> => {
  if (process.stdin.isTTY === true) return askLine('Your key: ', true)
  let text = ''
  for await (const piece of process.stdin.setEncoding('utf8')) {
    text += piece
    if (text.length > LOGIN_LIMITS.secretCharsMax)
      throw new UsageError(`the key has more than ${LOGIN_LIMITS.secretCharsMax} characters; nothing was connected.`)
  }
  return text.trim()
}
