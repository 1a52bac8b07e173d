/** Runs the local servers of watchers in this process. Such a child has no pid, so no signal can reach a real process. */
import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { byHand } from '../../nodes/support/by-hand.mjs'
import { BY_HAND } from '../../nodes/support/servers.ts'

/** Each start of `BY_HAND`. Its tool `about` tells the index in this list. */
export const programs = []

childProcess.spawn = (_command, args, { env }) => {
  const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() }
  const child = Object.assign(new EventEmitter(), streams, { unref: () => undefined })
  // Any other program, such as the shell that ends leftover servers, does nothing.
  if (args[0] !== BY_HAND.args[0]) return child
  const program = { env, seen: [], isRunning: true }
  const end = (code, signal) => {
    if (!program.isRunning) return
    program.isRunning = false
    child.emit('exit', code, signal)
    child.emit('close', code, signal)
  }
  program.kill = () => end(null, 'SIGKILL')
  const send = (line) => line && program.isRunning && child.stdout.write(`${line}\n`)
  const answer = byHand({ ...env, PID: programs.push(program) - 1 }, send, program.seen)
  createInterface({ input: child.stdin })
    .on('line', (line) => program.isRunning && answer(line).then(send))
    .on('close', () => end(0, null))
  return child
}
syncBuiltinESMExports()
