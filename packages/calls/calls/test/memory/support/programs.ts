/** Runs local servers, and other programs that a test names, in this process. Such a child has no pid, so no signal can reach a real process. */
import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { byHand } from '../../nodes/support/by-hand.mjs'
import { BY_HAND } from '../../nodes/support/servers.ts'

/** Each start of `BY_HAND`. Its tool `about` tells the index in this list. */
export const programs = []

const startByHand = ({ stdin, stdout, exit }, _args, env) => {
  const program = { env, seen: [], isRunning: true }
  const end = (code, signal) => {
    program.isRunning = false
    exit(code, signal)
  }
  program.kill = () => end(null, 'SIGKILL')
  const send = (line) => line && program.isRunning && stdout.write(`${line}\n`)
  const answer = byHand({ ...env, PID: programs.push(program) - 1 }, send, program.seen)
  createInterface({ input: stdin })
    .on('line', (line) => program.isRunning && answer(line).then(send))
    .on('close', () => end(0, null))
}

/** By the first argument of a command. Each gets the streams and the `exit` of its process, the other arguments, and the variables. */
export const scripts = new Map([[BY_HAND.args[0], startByHand]])

childProcess.spawn = (_command, [script, ...args], { env }) => {
  const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() }
  const child = Object.assign(new EventEmitter(), streams, { unref: () => undefined, exitCode: null, signalCode: null })
  let hasExited = false
  const exit = (code, signal = null) => {
    if (hasExited) return
    hasExited = true
    Object.assign(child, { exitCode: code, signalCode: signal })
    child.emit('exit', code, signal)
    child.emit('close', code, signal)
  }
  process.nextTick(() => child.emit('spawn'))
  // Any other program, such as the shell that ends leftover servers, does nothing.
  scripts.get(script)?.({ ...streams, exit }, args, env)
  return child
}
syncBuiltinESMExports()
