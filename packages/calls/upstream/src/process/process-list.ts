/** Lists the processes of this machine: from /proc on Linux, and with `ps` on macOS and BSD. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface Process {
  readonly pid: number
  readonly parent: number
  /** The id of its session. The `ps` of macOS shows none, so there it is that of its process group. */
  readonly leader: number
  /** Comparable only with other values of this field. */
  readonly started: number
  /** Returns a text that contains its variables, unless the system hides them. */
  readonly environment: () => string
}

/** Returns undefined on Windows, and if the list cannot be read. Leaves out zombies: in a container without an init process, nobody reaps them. */
export const listProcesses = (): readonly Process[] | undefined => {
  if (process.platform === 'win32') return undefined
  return process.platform === 'linux' ? fromProc() : fromPs()
}

/** Returns undefined if the process has ended or belongs to another user. */
const readProc = (pid: number | 'self', file: string): string | undefined => {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return undefined
  }
}

const processOf = (pid: number | 'self'): Process | undefined => {
  const stat = readProc(pid, 'stat')
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? []
  if (stat === undefined || fields[0] === 'Z') return undefined
  const [parent, leader, started] = [Number(fields[1]), Number(fields[3]), Number(fields[19])]
  return { pid: Number.parseInt(stat, 10), parent, leader, started, environment: () => readProc(pid, 'environ') ?? '' }
}

const fromProc = (): readonly Process[] | undefined => {
  if (processOf('self')?.pid !== process.pid) return undefined
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => processOf(Number(name)) ?? [])
}

const PS_MS = 5_000
const PS_BYTES_MAX = 256 * 1024 * 1024
const COLUMNS = ['pid', 'ppid', 'pgid', 'stat', 'lstart', 'command'].flatMap((name) => ['-o', `${name}=`])
/** `812 1 812 Ss Mon Jan  4 01:26:03 2027 node server.js HOME=/Users/ada` */
const LINE = /^ *(\d+) +(\d+) +(\d+) +[^Z\s]\S* +(\w+ \w+ +\d+ [\d:]+ \d+) +(.*)$/gm

const fromPs = (): readonly Process[] | undefined => {
  // `e` appends the variables to the command, and `ww` leaves the lines whole.
  const { status, stdout } = spawnSync('ps', ['axeww', ...COLUMNS], {
    env: { PATH: '/bin:/usr/bin', LC_ALL: 'C', TZ: 'UTC0' },
    encoding: 'latin1',
    timeout: PS_MS,
    maxBuffer: PS_BYTES_MAX,
  })
  if (status !== 0) return undefined
  return [...stdout.matchAll(LINE)].map(([, pid, parent, group, started, command = '']) => ({
    pid: Number(pid),
    parent: Number(parent),
    leader: Number(group),
    started: Date.parse(`${started} UTC`),
    environment: () => command,
  }))
}
