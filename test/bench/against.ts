/**
 * Runs the work of `rivals` on a release and on the checkout in turns, each as the bundle that users install. Each round has new processes
 * and gives one ratio, and their range shows the noise.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../scripts/repo.ts'
import { buildRelease } from '../releases/build-release.ts'
import { RELEASES } from '../releases/releases.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { compared } from './ratios.ts'
import { rollcallAt } from './rivals/programs.ts'
import { measureInTurns } from './rivals/turns.ts'

/** With equal programs, all rounds favor the same one in a sixteenth of the rows. */
const ROUNDS = 5

/** Takes the version of a release, or any commit. Of the two 0.1.0, the version means the later one. */
const commitOf = (text: string): string => RELEASES.findLast(({ version }) => version === text)?.commit ?? text

const STAGE = 'scripts/pack/program.ts'

/** Bundles a built tree with its own script, and returns the command. A commit without that script runs as it is. */
const bundle = async (root: string, target: string): Promise<string> => {
  if (!existsSync(join(root, STAGE))) return join(root, 'packages/cli/bin/rollcall.js')
  await mkdir(target)
  const script = `await (await import('./${STAGE}')).stageProgram(process.argv[1])`
  await promisify(execFile)(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script, target], {
    cwd: root,
  })
  await symlink(join(root, 'node_modules'), join(target, 'node_modules'))
  return join(target, 'bin/rollcall.js')
}

const run = async (options: BenchOptions): Promise<readonly Figure[]> => {
  const { argument: version = '', say } = options
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-release-'))
  try {
    say(`building ${version} with its own dependencies`)
    const source = join(folder, 'source')
    await buildRelease(commitOf(version), source, 'locked')
    const released = await bundle(source, join(folder, 'release'))
    const checkout = await bundle(repoRoot, join(folder, 'checkout'))
    const rounds = []
    for (let round = 0; round < (options.quick ? 1 : ROUNDS); round++) {
      // Neither always starts first.
      const commands = round % 2 === 0 ? [released, checkout] : [checkout, released]
      say(`round ${round + 1}: ${commands.map((one) => (one === released ? version : 'checkout')).join(', then ')}`)
      const rows = await measureInTurns(
        commands.map((command) => rollcallAt(process.execPath, command)),
        options,
      )
      rounds.push({ ours: rows[commands.indexOf(checkout)] ?? [], theirs: rows[commands.indexOf(released)] ?? [] })
    }
    return compared(rounds)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

export const against: Bench = {
  name: 'against',
  argument: 'VERSION',
  what: 'the checkout compared with a release or commit, in turns; above 1, the checkout is better',
  run,
}
