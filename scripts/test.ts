/**
 * Runs the checks (types, format and lint, rules) and the tests.
 *
 *   npm test                     the checks and the quick tests; test-files.ts explains the tiers
 *   npm test -- --no-checks      only the quick tests
 *   npm test -- gossip e2e/      all test files whose path contains one of these words, without the checks
 *   npm run test:all             the checks and all tests, with more cases of property tests and more simulator seeds
 *   npm run test:all -- --rest   the same without what `npm test` has already shown
 *   npm run test:all -- --part seeds    only the simulator and other tests that only compute, on one core; `partOf` has the other parts
 *   npm run test:watch -- gossip unit tests, rerun after each change
 *
 * Every step runs even if an earlier one fails, so that one run shows all failures. The last line is
 * `tests: N passed, N failed, N skipped`. A run or a test file without tests fails. With `--no-skips`, as in CI, so does a
 * skipped test that test-files.ts does not list.
 */

import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { idleProcessors } from './idle.ts'
import { parseOptions } from './options.ts'
import { stageProgram } from './pack/program.ts'
import { readRepo, repoRoot } from './repo.ts'
import { leaveCertificatesToNpm } from './test-certificates.ts'
import {
  groupOf,
  hasDepth,
  inStartOrder,
  isAllowedSkip,
  isDelicate,
  isPure,
  isQuick,
  isTestFile,
  partOf,
  startsProcesses,
} from './test-files.ts'
import { type Lane, runLane, sources } from './test-process.ts'
import { conclude, describeFile, describeSlowest, type FileResult } from './test-totals.ts'

const FILE_TIMEOUT_MS = 600_000
const FULL_DEPTH = '5'
const IDLE_WINDOW_MS = 2_000
const IDLE_PROCESSORS_MIN = 0.5

const CHECKS = {
  types: ['node_modules/typescript/bin/tsc', '-b'],
  'format and lint': ['node_modules/@biomejs/biome/bin/biome', 'check', '.'],
  rules: [...sources, 'scripts/rules.ts'],
}

/** Runs a Node program and resolves with its exit code. The program ends with this process. */
function run(args: string[]): Promise<number> {
  return new Promise((done, fail) => {
    const child = spawn(process.execPath, args, { cwd: repoRoot, stdio: 'inherit' })
    process.once('exit', () => child.kill())
    child.once('error', fail).once('close', (code) => done(code ?? 1))
  })
}

/** Returns the names of the checks that failed. */
async function runChecks(): Promise<string[]> {
  const failed: string[] = []
  for (const [name, args] of Object.entries(CHECKS)) {
    console.log(`▶ ${name}`)
    if ((await run(args)) !== 0) failed.push(name)
  }
  return failed
}

/** Creates a folder that is removed when this process ends. */
function folderOfRun(purpose: string): string {
  const folder = mkdtempSync(join(tmpdir(), `rollcall-${purpose}-`))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Gives the tests on real processes the command as users install it, which starts in half the time of the checkout. */
async function bundleProgram(): Promise<void> {
  const folder = folderOfRun('program')
  await stageProgram(folder)
  // Windows needs a privilege for other kinds of links.
  symlinkSync(join(repoRoot, 'node_modules'), join(folder, 'node_modules'), 'junction')
  process.env.ROLLCALL_TEST_PROGRAM = join(folder, 'bin/rollcall.js')
}

/**
 * Runs two files at a time. A third lane computes in the background, and so uses the time in which they wait. After that, two
 * more lanes take short files whenever a processor is idle.
 */
async function runFiles(files: string[], withPassed: boolean, isOneLane: boolean): Promise<FileResult[]> {
  console.log(`▶ tests: ${files.length} files`)
  const queue = inStartOrder(files)
  const results: FileResult[] = []
  const lane: Lane = { next: () => queue.shift(), groupOf, fileTimeoutMs: FILE_TIMEOUT_MS }
  let asked = Promise.resolve<string | undefined>(undefined)
  // One lane measures at a time, so that two do not start for the same idle processor.
  const nextIfIdle = (): Promise<string | undefined> => {
    asked = asked.then(whenIdle)
    return asked
  }
  const whenIdle = async (): Promise<string | undefined> => {
    while (queue.some(startsProcesses)) {
      const isIdle = (await idleProcessors(IDLE_WINDOW_MS)) >= IDLE_PROCESSORS_MIN
      const isDelicateLeft = files.some((path) => isDelicate(path) && !results.some((result) => result.path === path))
      if (isIdle && !isDelicateLeft) return queue.pop()
    }
    return undefined
  }
  const nextPure = (): string | undefined => {
    const index = queue.findIndex(isPure)
    return index >= 0 ? queue.splice(index, 1)[0] : undefined
  }
  const background: Lane = {
    next: nextPure,
    groupOf,
    fileTimeoutMs: 3 * FILE_TIMEOUT_MS,
    isBackground: true,
  }
  const onResult = (result: FileResult): void => {
    results.push(result)
    console.log(describeFile(result, withPassed))
  }
  const third = async (): Promise<void> => {
    await runLane(background, onResult)
    const spare = { ...lane, next: nextIfIdle }
    await Promise.all([runLane(spare, onResult), runLane(spare, onResult)])
  }
  if (isOneLane) await runLane({ ...background, next: lane.next }, onResult)
  else await Promise.all([runLane(lane, onResult), runLane(lane, onResult), third()])
  return results
}

async function main(): Promise<number> {
  const flag = { type: 'boolean' } as const
  const { values, positionals: words } = parseOptions({
    allowPositionals: true,
    options: { all: flag, rest: flag, watch: flag, 'no-skips': flag, 'no-checks': flag, part: { type: 'string' } },
  })
  const hasWords = words.length > 0
  // `npm test` follows a depth in the environment too, and then leaves no cases to repeat.
  const isDeeper = process.env.ROLLCALL_TEST_DEPTH === undefined
  const files = readRepo((path) => isTestFile(path) && (!hasWords || words.some((word) => path.includes(word))))
    .filter(({ path, text }) => !values.rest || !isQuick(path) || (isDeeper && hasDepth(path, text)))
    .map(({ path }) => path)
    .filter((path) => (values.part ?? partOf(path)) === partOf(path))
    .filter((path) => values.all || hasWords || isQuick(path))
  leaveCertificatesToNpm(folderOfRun('trust'))
  // A run starts hundreds of processes, and each would strip the types of the same files and compile them again.
  process.env.NODE_COMPILE_CACHE = folderOfRun('compiled')
  if (values.watch) return run([...sources, '--test', '--watch', ...files.filter((path) => groupOf(path) === 'plain')])
  if (values.all) process.env.ROLLCALL_TEST_DEPTH ??= FULL_DEPTH
  const failedChecks = hasWords || values.rest || values['no-checks'] ? [] : await runChecks()
  if (files.some(startsProcesses) && !failedChecks.includes('types')) await bundleProgram()
  // `.ci/run` names hundreds of files.
  const isDetailed = hasWords && values.part === undefined
  const results = await runFiles(files, isDetailed, values.part === 'seeds')
  if (!isDetailed) console.log(describeSlowest(results))
  return conclude({ results, failedChecks, maySkip: values['no-skips'] ? isAllowedSkip : () => true }, console.log)
    ? 0
    : 1
}

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
process.exitCode = await main()
