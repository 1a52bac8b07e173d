/** Results of a test run, and their text. */

export type Outcome =
  | { kind: 'passed'; title: string }
  | { kind: 'skipped'; title: string; reason: string }
  | { kind: 'failed'; title: string; reason: string; detail: string }
  | { kind: 'note'; text: string }

export type FileResult = { path: string; outcomes: Outcome[]; wallMs: number; cpuMs: number }

/** Returns true if a test of this file may be skipped for this reason. */
export type MaySkip = (path: string, reason: string) => boolean

const SLOWEST_COUNT = 25

const count = (outcomes: readonly Outcome[], wanted: Outcome['kind']): number =>
  outcomes.filter(({ kind }) => kind === wanted).length

const times = ({ wallMs, cpuMs }: FileResult): string =>
  `${(wallMs / 1000).toFixed(1)} s, ${(cpuMs / 1000).toFixed(1)} s CPU`

function describeOutcome(outcome: Outcome): string {
  if (outcome.kind === 'note') return `  ℹ ${outcome.text}`
  if (outcome.kind === 'passed') return `  ✔ ${outcome.title}`
  if (outcome.kind === 'skipped') return `  - ${outcome.title}: skipped, ${outcome.reason}`
  return `  ✖ ${outcome.title}\n${outcome.detail.replace(/^/gm, '      ')}`
}

/** Returns a line on the file, followed by its failures, skipped tests and notes. */
export function describeFile(result: FileResult, withPassed: boolean): string {
  const { path, outcomes } = result
  const head = `${count(outcomes, 'failed') > 0 ? '✖' : '✔'} ${path} (${count(outcomes, 'passed')} passed, ${times(result)})`
  return [head, ...outcomes.filter(({ kind }) => withPassed || kind !== 'passed').map(describeOutcome)].join('\n')
}

export function describeSlowest(results: readonly FileResult[]): string {
  const slowest = results.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, SLOWEST_COUNT)
  return ['▶ slowest files', ...slowest.map((result) => `  ${result.path}: ${times(result)}`)].join('\n')
}

function problemsOf({ path, outcomes }: FileResult, maySkip: MaySkip): string[] {
  if (outcomes.every(({ kind }) => kind === 'note')) return [`file without tests: ${path}`]
  return outcomes.flatMap((one) => {
    if (one.kind === 'failed')
      return [`failed test: ${one.title === path ? path : `${one.title} (${path})`}: ${one.reason}`]
    if (one.kind !== 'skipped' || maySkip(path, one.reason)) return []
    return [`skipped test that scripts/test-files.ts does not list: ${one.title} (${path}): ${one.reason}`]
  })
}

/** Prints the problems, then the totals. Returns true if the run succeeded; a run without tests fails. */
export function conclude(
  run: { results: readonly FileResult[]; failedChecks: readonly string[]; maySkip: MaySkip },
  print: (line: string) => void,
): boolean {
  const outcomes = run.results.flatMap((result) => result.outcomes)
  const passed = count(outcomes, 'passed')
  const failed = count(outcomes, 'failed')
  const problems = [
    ...run.failedChecks.map((name) => `failed check: ${name}`),
    ...run.results.flatMap((result) => problemsOf(result, run.maySkip)),
    ...(passed + failed === 0 ? ['no tests ran'] : []),
  ]
  for (const problem of problems) print(problem)
  print(`tests: ${passed} passed, ${failed} failed, ${count(outcomes, 'skipped')} skipped`)
  return problems.length === 0
}
