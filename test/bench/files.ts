/** Reads files of a watcher, each in a process of its own with a heap of 256 MiB. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { inFolder } from '../../packages/calls/watcher/test/folder.ts'
import { EXCESSIVE, ORDINARY } from '../../packages/calls/watcher/test/large-files.ts'
import type { Bench, Figure } from './bench.ts'

/** Uses the built package, because stripping types has its own cost. */
const READER = `
  const { parseServices, readLargeText } = await import('@rollcall/watcher/file')
  const [path, before] = [process.argv[1], process.cpuUsage()]
  let count = -1
  try {
    count = parseServices(readLargeText(path), path, {}).length
  } catch (error) {
    if (!error.message.startsWith(path)) throw error
  }
  const { user, system } = process.cpuUsage(before)
  const megabytes = process.resourceUsage().maxRSS * 1024 / 1e6
  process.stdout.write(JSON.stringify({ count, seconds: (user + system) / 1e6, megabytes }))`

/** @param expected the number of services, or -1 for a refusal. */
const costOf = (path: string, text: string, expected: number): { seconds: number; megabytes: number } => {
  writeFileSync(path, text)
  const args = ['--max-old-space-size=256', '--input-type=module', '--eval', READER, path]
  const cost = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }))
  if (cost.count !== expected) throw new Error(`read ${cost.count} services; expected ${expected}`)
  return cost
}

const run = async (): Promise<readonly Figure[]> => {
  const figures: Figure[] = []
  await inFolder(async (at) => {
    const path = at('services.yaml')
    for (const [what, { text }] of Object.entries(EXCESSIVE)) {
      const { seconds } = costOf(path, text(), -1)
      figures.push({ what: `refusing ${what}`, value: seconds, unit: 's of CPU', goal: { is: 'at most', value: 1 } })
    }
    for (const [what, text] of Object.entries(ORDINARY)) {
      const [usual, large] = [costOf(path, text(1_000), 1_000), costOf(path, text(10_000), 10_000)]
      const tenfold = (value: number): Figure['goal'] & object => ({ is: 'at most', value: 10 * value })
      figures.push(
        { what: `1,000 services, ${what}`, value: usual.seconds, unit: 's of CPU' },
        { what: '… most memory', value: usual.megabytes, unit: 'MB' },
        { what: `10,000 services, ${what}`, value: large.seconds, unit: 's of CPU', goal: tenfold(usual.seconds) },
        { what: '… most memory', value: large.megabytes, unit: 'MB', goal: tenfold(usual.megabytes) },
      )
    }
  })
  return figures
}

export const files: Bench = {
  name: 'files',
  what: 'CPU time and memory for reading the file of a watcher, and for refusing one beyond a limit',
  run,
}
