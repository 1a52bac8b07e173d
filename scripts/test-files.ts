/**
 * Decides which test files belong to which suite, in which order they start, and which tests CI may skip. The end of a file's name
 * says its tier:
 *
 *   .test.ts           `npm test`
 *   .slow.test.ts      `.ci/run`
 *   .install.test.ts   `.ci/run`, while the container test waits. These follow README in a folder of their own, and mostly build.
 *   .faults.test.ts    `.ci/run --faults`. None may be the only test of a guarantee, which test/guarantees.test.ts checks.
 */

/** Folders whose tests drive whole nodes or real processes, and mostly wait for them. */
const PROCESS_TESTS = /^(?:test\/[^/]+|packages\/[^/]+\/[^/]+\/test\/nodes)\//
/** Folders whose tests run whole clusters in memory. They replace the timers and the network of their process. */
const MEMORY_TESTS = /^(?:test\/[^/]+|packages\/[^/]+\/[^/]+\/test)\/memory\//
/** Tests that only compute, so that a lack of CPU time cannot fail them. */
const PURE_TESTS = /^packages\/[^/]+\/((access|core|protocol|runtime|search|simulator)\/|calls\/test\/histories)/

/** Tests whose nodes must restart within a lease. No further file starts beside them. */
const DELICATE_TESTS = /^test\/(releases\/rolling-upgrade|nemesis\/short-run|zynd\/long-lived)/
/** These start first, so that no long file runs alone at the end. */
const LONG_TESTS = /^test\/(releases|nemesis|story|zynd)\/|\.install\./

/** Tests that CI may skip, by file and by the reason that the test gives. Any other skipped test fails the run. */
const ALLOWED_SKIPS: readonly { path: string; reason: RegExp }[] = [
  // CI need not run as root.
  { path: 'packages/node/node/test/admin-tokens.test.ts', reason: /^only root can change owners$/ },
  { path: 'packages/registry/data/test/backup.test.ts', reason: /^only root can change owners$/ },
  { path: 'test/clients/relay.slow.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/e2e/no-room.slow.test.ts', reason: /^mount namespaces are not available$/ },
  { path: 'test/e2e/tutorial.slow.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/e2e/way-out.slow.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/releases/manual.slow.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/nemesis/short-run.faults.test.ts', reason: /^network namespaces need root on Linux$/ },
]

/** Returns true for the files of `npm run test:all`. Container tests and benchmarks have separate commands. */
export function isTestFile(path: string): boolean {
  return /^(packages\/[^/]+\/[^/]+\/)?test\/(?!compose\/|bench\/)(.+\/)?[^/]+\.test\.ts$/.test(path)
}

/** Returns true for the files of `npm test`. */
export const isQuick = (path: string): boolean => partOf(path) === 'quick'

/** Returns true for a file that may start the bundled command. */
export const startsProcesses = (path: string): boolean => PROCESS_TESTS.test(path)

/** Names the files with which this one may share a process. Undefined if it needs one of its own, as its helpers change the process. */
export function groupOf(path: string): 'memory' | 'plain' | undefined {
  if (MEMORY_TESTS.test(path)) return 'memory'
  return PROCESS_TESTS.test(path) ? undefined : 'plain'
}

/**
 * Divides the full suite, so that each file runs once. `quick` is `npm test`. CI runs `seeds` beside all that follows, and
 * `install` beside the container test. `faults` belongs to `.ci/run --faults`.
 */
export function partOf(path: string): 'quick' | 'main' | 'install' | 'seeds' | 'faults' {
  if (path.endsWith('.faults.test.ts')) return 'faults'
  if (path.endsWith('.install.test.ts')) return 'install'
  if (!path.endsWith('.slow.test.ts')) return 'quick'
  return isPure(path) ? 'seeds' : 'main'
}

export const isDelicate = (path: string): boolean => DELICATE_TESTS.test(path)

export const isPure = (path: string): boolean => PURE_TESTS.test(path)

/** Returns true for a file that may run more cases under `ROLLCALL_TEST_DEPTH`. */
export const hasDepth = (path: string, text: string): boolean =>
  path.startsWith('packages/registry/simulator/') || text.includes("from 'fast-check'")

export const mayBeSkipped = (path: string): boolean => ALLOWED_SKIPS.some((allowed) => allowed.path === path)

export const isAllowedSkip = (path: string, reason: string): boolean =>
  ALLOWED_SKIPS.some((allowed) => allowed.path === path && allowed.reason.test(reason))

/** Sorts files into the order in which they start: the long ones, those on real processes, those in memory, other slow ones, the rest. */
export function inStartOrder(paths: readonly string[]): string[] {
  const rank = (path: string): number =>
    [LONG_TESTS.test(path), startsProcesses(path), MEMORY_TESTS.test(path), !isQuick(path), true].indexOf(true)
  return paths.toSorted((a, b) => rank(a) - rank(b))
}
