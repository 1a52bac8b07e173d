import { readdirSync, readFileSync } from 'node:fs'

const TICKS_PER_SECOND = 100

/** Reads a file of /proc. Returns undefined without /proc or if the process has ended. */
const readProc = (path: string): string | undefined => {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch (error) {
    if (error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ESRCH'))
      return undefined
    throw error
  }
}

/** Returns the fields of /proc/PID/stat from the third on. The process name in parentheses may contain spaces. */
const statFields = (pid: number): readonly string[] | undefined => {
  const stat = readProc(`${pid}/stat`)
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ')
}

/** Returns the ids of a process and its descendants. */
export const treeOf = (pid: number): number[] => {
  const children = readProc(`${pid}/task/${pid}/children`) ?? ''
  return [pid, ...children.split(' ').filter(Boolean).map(Number).flatMap(treeOf)]
}

/** Returns the CPU time of a process and its descendants in seconds, including those that have ended. */
export const cpuSecondsOfTree = (pid: number): number => {
  // Fields 14 to 17 of proc(5). The last two count children that have ended.
  const ticks = treeOf(pid).flatMap((one) => statFields(one)?.slice(11, 15).map(Number) ?? [])
  return ticks.reduce((sum, value) => sum + value, 0) / TICKS_PER_SECOND
}

/** Returns the CPU time of the threads of one process. Unlike `cpuSecondsOfTree`, it is not rounded to 10 ms. */
export const cpuMicrosOf = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`).reduce(
    (sum, thread) => sum + Number.parseFloat(readProc(`${pid}/task/${thread}/schedstat`) ?? '0') / 1_000,
    0,
  )

/** Returns the resident memory of a process and its descendants. Memory that they share counts once. */
export const residentBytesOfTree = (pid: number): number => {
  let [own, shared] = [0, 0]
  for (const one of treeOf(pid)) {
    const status = readProc(`${one}/status`) ?? ''
    const bytes = (name: string): number => 1_024 * Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)?.[1] ?? 0)
    own += bytes('RssAnon')
    shared = Math.max(shared, bytes('RssFile') + bytes('RssShmem'))
  }
  return own + shared
}
