/**
 * Chooses the slow tests that a change can break, for `.ci/run`. It needs no installed packages.
 *
 *   node scripts/choose-tests.ts COMMIT    the choice for all that differs from this commit, whether committed or not
 *   node scripts/choose-tests.ts           everything
 *
 * Standard output has a line `PART PATH` for each test, and standard error the reasons.
 */

import { execFileSync } from 'node:child_process'
import { listRepo, repoRoot } from './repo.ts'
import { isTestFile, partOf } from './test-files.ts'

/** The steps of `.ci/run` that need a Docker engine, by the file that starts them. The table names them like tests. */
const STEPS: Readonly<Record<string, string>> = {
  'test/compose/main.ts': 'container',
  'test/compose/machines/main.ts': 'machines',
}

const EVERYTHING = ['']
/** All but the tests of base and registry, which know no higher group. */
const WHOLE_NODES = ['packages/node/', 'packages/calls/', 'packages/clients/', 'packages/command/', 'test/']

/** Both lists have beginnings of paths. */
export type Row = { readonly changed: readonly string[]; readonly tests: readonly string[] }

/** The first row that matches a changed file counts. test/choose-tests.test.ts compares the table with what the tests import and read. */
export const TABLE: readonly Row[] = [
  {
    changed: ['packages/clients/dashboard/'],
    tests: [
      'packages/clients/dashboard/',
      'packages/node/alerts/test/nodes/',
      'packages/node/links/test/nodes/surfaces',
      'test/access/memory/closed',
      'test/access/private',
      'test/access/web-pages',
      'test/browser/',
      'test/problems/',
      'test/story/own-accounts',
    ],
  },
  {
    changed: ['packages/command/editors/', 'packages/clients/known-editors/'],
    tests: [
      'packages/calls/calls/test/memory/differential',
      'packages/calls/calls/test/nodes/bridge',
      'packages/calls/calls/test/nodes/connect',
      'packages/command/editors/',
      'test/access/memory/children.',
      'test/browser/tools',
      'test/clients/same-as-direct',
      'test/commands/credentials',
      'test/deploy/cluster-folder',
      'test/e2e/cli-doctor',
      'test/e2e/dev-',
      'test/e2e/fleet',
      'test/e2e/guides',
      'test/e2e/tutorial',
      'test/releases/manual',
      'test/story/own-accounts',
    ],
  },
  { changed: ['packages/node/', 'packages/calls/', 'packages/clients/', 'packages/command/'], tests: WHOLE_NODES },
  {
    changed: ['packages/python/', 'mypy.ini', 'ruff.toml'],
    tests: [
      'test/access/',
      'test/browser/foreign-page',
      'test/clients/',
      'test/e2e/',
      'test/python-checks',
      'test/releases/',
    ],
  },
  {
    changed: ['deploy/', 'docker-compose.yml', '.dockerignore'],
    tests: ['test/compose/', 'test/deploy/', 'test/problems/', 'test/watcher/five-sources'],
  },
  {
    // Only `npm test` reads these.
    changed: [
      '.changeset/',
      '.editorconfig',
      '.github/',
      '.vscode/',
      'ARCHITECTURE.md',
      'CHANGELOG.md',
      'CONTRIBUTING.md',
      'SECURITY.md',
      'biome.json',
      'docs/dashboard.md',
      'docs/decisions/',
      'docs/evidence.md',
      'test/manual-questions.md',
    ],
    tests: [],
  },
  {
    // Tests follow the pages as printed, and run the examples.
    changed: ['docs/', 'README.md', 'LICENSE'],
    tests: [
      'test/access/memory/advice',
      'test/clients/',
      'test/compose/',
      'test/deploy/',
      'test/e2e/',
      'test/python-checks',
      'test/releases/manual',
      'test/story/five-tools',
      'test/story/own-accounts',
      'test/zynd/',
    ],
  },
  { changed: ['test/bench/'], tests: ['packages/node/encoder/', 'test/e2e/calls-under-kills', 'test/python-checks'] },
  { changed: ['test/compose/'], tests: ['test/compose/'] },
  {
    // The lower groups, the helpers that tests share, and what builds and runs them all.
    changed: [
      'packages/base/',
      'packages/registry/',
      'test/',
      'scripts/',
      '.ci/',
      '.gitattributes',
      '.gitignore',
      '.nvmrc',
      'package.json',
      'package-lock.json',
      'tsconfig.',
    ],
    tests: EVERYTHING,
  },
]

/** These change the build, in whichever package they are. */
const BUILD_FILES = /\/(?:package|tsconfig[^/]*)\.json$/

/** Returns the beginning of a path that matched a changed file, and the beginnings of the paths of its tests. */
export const testsOf = (path: string): { readonly cause: string; readonly tests: readonly string[] } => {
  if (isTestFile(path)) return { cause: path, tests: [path] }
  if (BUILD_FILES.test(path)) return { cause: path, tests: EVERYTHING }
  for (const { changed, tests } of TABLE) {
    const cause = changed.find((start) => path.startsWith(start))
    if (cause !== undefined) return { cause, tests }
  }
  return { cause: `${path}, which no row of the table knows`, tests: EVERYTHING }
}

/** Lists what `.ci/run` can run after `npm test`. */
export const listSlowTests = (): string[] =>
  listRepo((path) => path in STEPS || (isTestFile(path) && !['quick', 'faults'].includes(partOf(path))))

export const among = (slowTests: readonly string[], starts: readonly string[]): string[] =>
  slowTests.filter((path) => starts.some((start) => path.startsWith(start)))

/** Lists the files that differ from a commit, with both names of a renamed one. Undefined if git cannot tell. */
export const changedSince = (commit: string, root: string = repoRoot): string[] | undefined => {
  const git = (...args: string[]): string[] =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).split('\0').filter(Boolean)
  try {
    const tracked = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', `${commit}^{commit}`, '--')
    return [...tracked, ...git('ls-files', '--others', '--exclude-standard', '-z')]
  } catch {
    return undefined
  }
}

const choose = (commit: string | undefined, all: readonly string[]): readonly string[] => {
  if (!commit) return all
  const changed = changedSince(commit)
  if (changed === undefined) {
    console.error(`git cannot compare with ${commit}, so everything runs`)
    return all
  }
  console.error(`files changed since ${commit}: ${changed.length}`)
  const byCause = new Map(changed.map(testsOf).map(({ cause, tests }) => [cause, tests]))
  for (const [cause, tests] of byCause)
    console.error(`  ${cause}: ${tests === EVERYTHING ? 'everything' : `${among(all, tests).length} to run`}`)
  return among(all, [...byCause.values()].flat())
}

if (import.meta.main) {
  const all = listSlowTests()
  const chosen = choose(process.argv[2], all)
  console.error(`chose ${chosen.length} of ${all.length} slow tests and steps`)
  for (const path of chosen) console.log(`${STEPS[path] ?? partOf(path)} ${path}`)
}
