/**
 * Runs `npm test`: types, format and lint, rules, tests, end-to-end tests, in this order.
 *
 *   npm test                     everything
 *   npm test -- gossip e2e/      only the test files whose path contains one of these words
 *   npm run test:watch -- gossip the same for unit tests, rerun after each change
 *
 * Every step runs even if an earlier one fails, so that one run shows all failures. The last line is
 * `tests: N passed, N failed, N skipped`. A run or a test file without tests fails. Files are listed explicitly, because
 * `node --test` reports success when a pattern matches nothing.
 */

import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { listRepo, repoRoot } from './repo.ts'
import { addTotals, conclude, noTotals, type Totals } from './test-totals.ts'

const sources = ['--import', 'tsx', '--conditions=@rollcall/source']
const reporter = new URL('./test-reporter.mjs', import.meta.url)

/**
 * Passes over the test files, run one after the other. The last two start whole processes but spend most of their time waiting,
 * so two files run at once. Node 20 applies `--test-timeout` to a whole file.
 */
const passes = [
  { name: 'tests', kind: 'test', concurrency: 2, fileTimeoutMs: 400_000 },
  { name: "tests of Zynd's contract", kind: 'zynd', concurrency: 2, fileTimeoutMs: 400_000 },
  { name: 'end-to-end tests', kind: 'e2e', concurrency: 2, fileTimeoutMs: 600_000 },
] as const

/** Returns true for the test files of `npm test`. Container tests and benchmarks have separate commands. */
export function isTestFile(path: string): boolean {
  return /^(packages\/[^/]+\/)?test\/(?!compose\/|bench\/)(.+\/)?[^/]+\.test\.ts$/.test(path)
}

/** Returns the pass of a test file. */
export function kindOf(path: string): (typeof passes)[number]['kind'] {
  if (path.startsWith('test/zynd/')) return 'zynd'
  return /^test\/(e2e|browser|clients|deploy|nemesis|releases)\//.test(path) ? 'e2e' : 'test'
}

/** Runs a Node program and resolves with its exit code. Forwards SIGINT and SIGTERM to it, then exits. */
function run(args: string[]): Promise<number> {
  return new Promise((done, fail) => {
    const child = spawn(process.execPath, args, { cwd: repoRoot, stdio: 'inherit' })
    const stop = (signal: NodeJS.Signals): void => {
      child.kill(signal)
      process.exit(128 + constants.signals[signal])
    }
    process.on('SIGINT', stop).on('SIGTERM', stop)
    child.once('error', fail)
    child.once('close', (code) => {
      process.off('SIGINT', stop).off('SIGTERM', stop)
      done(code ?? 1)
    })
  })
}

async function check(name: string, args: string[]): Promise<string[]> {
  console.log(`▶ ${name}`)
  return (await run(args)) === 0 ? [] : [name]
}

/** Runs one pass. A test runner that crashes writes no totals, which counts as one failure. */
async function runPass(pass: (typeof passes)[number], files: string[]): Promise<Totals> {
  if (files.length === 0) return noTotals()
  console.log(`▶ ${pass.name}: ${files.length} files`)
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-test-'))
  const totalsFile = join(folder, 'totals.json')
  const code = await run([
    ...sources,
    '--test',
    `--test-concurrency=${pass.concurrency}`,
    `--test-timeout=${pass.fileTimeoutMs}`,
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    `--test-reporter=${reporter}`,
    `--test-reporter-destination=${totalsFile}`,
    ...files,
  ])
  const text = readFileSync(totalsFile, { encoding: 'utf8', flag: 'a+' })
  rmSync(folder, { recursive: true })
  const totals: Totals = text === '' ? noTotals() : JSON.parse(text)
  if (code === 0 || totals.failed > 0) return totals
  return addTotals(totals, {
    ...noTotals(),
    failed: 1,
    failures: [`the test runner of ${pass.name} exited with code ${code}`],
  })
}

/** Lists the test files whose path contains one of the filters; all of them without filters. */
function filesFor(filters: string[]): string[] {
  const wanted = (path: string): boolean => filters.length === 0 || filters.some((part) => path.includes(part))
  return listRepo((path) => isTestFile(path) && wanted(path))
}

/** Runs until it is stopped. */
function watch(filters: string[]): Promise<number> {
  const files = filesFor(filters).filter((path) => kindOf(path) === 'test')
  return run([...sources, '--test', '--watch', ...files])
}

async function main(filters: string[]): Promise<boolean> {
  const failed: string[] = []
  if (filters.length === 0) {
    failed.push(...(await check('types', ['node_modules/typescript/bin/tsc', '-b'])))
    failed.push(...(await check('format and lint', ['node_modules/@biomejs/biome/bin/biome', 'check', '.'])))
    failed.push(...(await check('rules', [...sources, 'scripts/rules.ts'])))
  }
  const files = filesFor(filters)
  let totals = noTotals()
  for (const pass of passes) {
    totals = addTotals(
      totals,
      await runPass(
        pass,
        files.filter((path) => kindOf(path) === pass.kind),
      ),
    )
  }
  return conclude(totals, failed, console.log)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const [first, ...filters] = process.argv.slice(2)
  if (first === '--watch') process.exitCode = await watch(filters)
  else process.exitCode = (await main(process.argv.slice(2))) ? 0 : 1
}
