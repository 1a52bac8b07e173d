/**
 * Removes the container of a server whose command is `docker run --rm`. Killing that command ends only the client of the engine. A
 * shell waits for the end of the session, or for that of this process, and then removes the container by a label. Windows
 * has no such shell, so there this process removes it.
 */
import { spawn } from 'node:child_process'
import { win32 } from 'node:path'
import { pause, systemClock } from '@rollcall/client'
import { outputOf } from './command.ts'
import { RUN_VARIABLE } from './descendants.ts'

export interface GuardedContainer {
  /** The command with the label. */
  readonly command: readonly string[]
  /** Never rejects. */
  remove(): Promise<void>
}

/** If the watcher was killed, the server first gets the time to end by itself. */
const SCRIPT = 'read -r _ || sleep 3; ids=$("$0" ps -aq --filter "label=$1"); [ -z "$ids" ] || "$0" rm -fv $ids'
const REMOVE_MS = 5_000

/** Returns undefined for any other command. */
export const guardContainer = (
  [program = '', ...words]: readonly string[],
  runId: string,
  { cwd, env }: { readonly cwd: string; readonly env: NodeJS.ProcessEnv },
): GuardedContainer | undefined => {
  const [verb, ...args] = words[0] === 'container' ? words.slice(1) : words
  const removes = args.includes('--rm') || args.includes('--rm=true')
  if (!/^(?:docker|podman)(?:\.exe)?$/i.test(win32.basename(program)) || verb !== 'run' || !removes) return undefined
  const label = `rollcall-run=${runId}`
  const command = [program, verb, '--label', label, ...args]
  if (process.platform === 'win32') {
    const run = (...more: string[]): Promise<string> => outputOf([program, ...more], { cwd, env, timeout: REMOVE_MS })
    const remove = async (): Promise<void> => {
      const ids = (await run('ps', '-aq', '--filter', `label=${label}`)).match(/\S+/g)
      if (ids !== null) await run('rm', '-fv', ...ids)
    }
    return { command, remove: () => Promise.allSettled([remove()]).then(() => undefined) }
  }
  // With the mark of the server, the shell would be killed with it.
  const options = { cwd, env: { ...env, [RUN_VARIABLE]: undefined }, detached: true }
  const shell = spawn('/bin/sh', ['-c', SCRIPT, program, label], { ...options, stdio: ['pipe', 'ignore', 'ignore'] })
  const ended = new AbortController()
  shell.on('error', () => ended.abort()).once('exit', () => ended.abort())
  shell.stdin?.on('error', () => undefined)
  shell.unref()
  const remove = (): Promise<void> => {
    shell.stdin?.end('\n')
    return pause(systemClock, REMOVE_MS, ended.signal)
  }
  return { command, remove }
}
