/**
 * Ends the local servers of a watcher that was killed. Most end when their input closes, but not all. A shell waits for the
 * end of this process, and costs far less memory than another Node.js.
 */
import { spawn } from 'node:child_process'
import type { Writable } from 'node:stream'
import { RUN_VARIABLE } from './descendants.ts'

const MARKED_IN_PROC = 'grep -lsE "$runs" /proc/[0-9]*/environ | cut -d/ -f3'
/** The pattern does not match its own text in the command of grep. */
const MARKED_IN_PS = `ps axeww -o pid= -o command= | grep -aE " ${RUN_VARIABLE}=[^ ]*($runs)" | awk '{ print $1 }'`

/** Each line replaces the last: ids of processes, a colon, and a pattern for the environments of their descendants. */
const script = (hasProc: boolean): string => `
while IFS=: read -r first second; do pids=$first; runs=$second; done
[ -n "$runs" ] || exit 0
marked() { ${hasProc ? MARKED_IN_PROC : MARKED_IN_PS}; }
kill $pids $(marked)
sleep 2
[ -d /proc/self ] && pids=
kill -9 $pids $(marked)
`

const running = new Map<string, number | undefined>()
let shell: Writable | undefined

const tell = (): void => {
  if (process.platform === 'win32') return
  if (shell === undefined) {
    const child = spawn('/bin/sh', ['-c', script(process.platform === 'linux'), 'rollcall-reaper'], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    })
    // Without a shell, as in some images, the end of the container ends the servers.
    for (const one of [child, child.stdin]) one?.on('error', () => undefined)
    child.unref()
    shell = child.stdin
  }
  shell?.write(`${[...running.values()].join(' ')}:${[...running.keys()].join('|')}\n`)
  if (running.size > 0) return
  shell?.end()
  shell = undefined
}

/** @param runId a UUID that is in the environment of the server. @param pid undefined while it does not run. */
export const reapLater = (runId: string, pid?: number): void => {
  running.set(runId, pid)
  tell()
}

export const forgetReaping = (runId: string): void => {
  if (running.delete(runId)) tell()
}
