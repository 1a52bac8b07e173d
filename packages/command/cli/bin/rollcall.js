#!/usr/bin/env node
/**
 * Starts the built command, or the sources if there is no build. With the condition `@rollcall/source`, as in tests, it
 * always starts the sources. Plain JavaScript, because it runs before any build.
 */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { fileURLToPath } from 'node:url'

// Without a listener, SIGUSR1 opens Node's debugger in a process that holds keys.
process.on('SIGUSR1', () => undefined)

const entry = import.meta.resolve('@rollcall/cli/main')

if (existsSync(fileURLToPath(entry))) {
  const { main } = await import(entry)
  process.exitCode = await main(process.argv.slice(2))
} else {
  // Import conditions cannot change at run time, so the sources need their own process.
  const flags = ['--conditions=@rollcall/source']
  const child = spawn(process.execPath, [...flags, ...process.argv.slice(1)], { stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2']) {
    // At a terminal, Ctrl-C already reaches the child. On Windows, every signal does.
    const reachesChild = () => process.platform === 'win32' || (signal === 'SIGINT' && process.stdin.isTTY)
    process.on(signal, () => reachesChild() || child.kill(signal))
  }
  child.once('error', (error) => {
    process.stderr.write(`rollcall: no build found, and failed to run from source: ${error.message}\n`)
    process.exitCode = 1
  })
  child.once('exit', (code, signal) => {
    process.exitCode = code ?? 128 + constants.signals[signal]
  })
}
