/** Decides which test files belong to which suite, in which order they start, and which tests CI may skip. */

/** Folders whose tests drive whole nodes or real processes, and mostly wait for them. */
const PROCESS_TESTS = /^(?:test\/[^/]+|packages\/[^/]+\/test\/nodes)\//
/** Folders whose tests run whole clusters in memory. They replace the timers and the network of their process. */
const MEMORY_TESTS = /^packages\/[^/]+\/test\/memory\//
/** Tests that only compute, so that a lack of CPU time cannot fail them. */
const PURE_TESTS = /^packages\/((access|core|protocol|runtime|search|simulator)\/|calls\/test\/histories)/

/** Tests whose nodes must restart within a lease. No further file starts beside them. */
const DELICATE_TESTS = /^test\/(releases\/rolling-upgrade|nemesis\/short-run|zynd\/long-lived)/

/**
 * Files of `.ci/run --faults`, with which `.ci/run` would exceed its hour on two cores. None may be the only test of a guarantee,
 * which test/guarantees.test.ts checks.
 */
const LONG_RUN = [
  // These inject faults, a crowd of agents, or bugs into the simulator, or wait for minutes.
  'packages/calls/test/nodes/relay/limits.test.ts',
  'packages/simulator/test/mutations.test.ts',
  'packages/simulator/test/pinned.test.ts',
  'test/e2e/late-joiner.test.ts',
  'test/e2e/lessons-crowd.test.ts',
  'test/e2e/lessons-liveness.test.ts',
  'test/e2e/lessons-zombies.test.ts',
  'test/e2e/registry-trouble.test.ts',
  'test/e2e/rejoin.test.ts',
  'test/nemesis/short-run.test.ts',
  'test/zynd/long-lived.test.ts',
  // These drive foreign programs, for features that also have tests in `.ci/run`.
  'test/browser/dashboard.test.ts',
  'test/browser/keycloak.test.ts',
  'test/clients/a2a-python.test.ts',
  'test/clients/agent-tasks.test.ts',
  'test/clients/ard.test.ts',
  'test/watcher/kubernetes.test.ts',
  'test/watcher/traces.test.ts',
  'test/zynd/python-sdk.test.ts',
  // These install the tarballs or upgrade releases, and so matter most before a release.
  'test/e2e/published.test.ts',
  'test/releases/closing.test.ts',
  'test/releases/membership.test.ts',
  'test/releases/watchers.test.ts',
]

/** Files that follow README in a folder of their own. They mostly build, so `.ci/run` runs them while the container test waits. */
const INSTALL = ['test/bootstrap.test.ts', 'test/e2e/git-install.test.ts', 'test/e2e/readme.test.ts']

/** Files of `PROCESS_TESTS` that `npm test` runs. */
const QUICK = [
  'test/e2e/main-job.test.ts',
  'packages/calls/test/nodes/calls.test.ts',
  'packages/links/test/nodes/search.test.ts',
  'packages/calls/test/nodes/relay/calls.test.ts',
]

/** Beginnings of the other paths that are too slow for `npm test`. */
const SLOW = [
  'packages/alerts/test/delivery.test.ts',
  'packages/alerts/test/events.test.ts',
  'packages/alerts/test/incidents.test.ts',
  'packages/calls/test/histories.test.ts',
  'packages/client/test/outage.test.ts',
  'packages/core/test/clocks.test.ts',
  'packages/core/test/convergence.test.ts',
  'packages/core/test/future.test.ts',
  'packages/core/test/liveness.test.ts',
  'packages/core/test/review.test.ts',
  'packages/core/test/tombstones.test.ts',
  'packages/mesh-libp2p/test/cluster.test.ts',
  'packages/mesh-libp2p/test/restart.test.ts',
  'packages/node/test/membership.test.ts',
  'packages/node/test/run.test.ts',
  'packages/node/test/saved-membership.test.ts',
  'packages/node/test/start.test.ts',
  'packages/runtime/test/audit-chain.test.ts',
  'packages/runtime/test/clocks.test.ts',
  'packages/runtime/test/cluster.test.ts',
  'packages/runtime/test/contents.test.ts',
  'packages/runtime/test/edge.test.ts',
  'packages/runtime/test/health.test.ts',
  'packages/runtime/test/hostile-member.test.ts',
  'packages/runtime/test/lessons.test.ts',
  'packages/runtime/test/purge.test.ts',
  'packages/runtime/test/rejected-beats.test.ts',
  'packages/runtime/test/services.test.ts',
  'packages/runtime/test/suspects.test.ts',
  'packages/runtime/test/sync-lock.test.ts',
  'packages/runtime/test/uptime.test.ts',
  'packages/search/test/meaning.test.ts',
  'packages/search/test/saved.test.ts',
  'packages/search/test/search-laws.test.ts',
  'packages/search/test/tools.test.ts',
  'packages/simulator/test/determinism.test.ts',
  'packages/simulator/test/findings',
  'packages/simulator/test/healing',
  'packages/simulator/test/mutations',
  'packages/simulator/test/ordinary.test.ts',
  'packages/simulator/test/pinned',
  'packages/simulator/test/scenarios-',
  'packages/simulator/test/zero-resurrections',
  'packages/store-level/test/crash.test.ts',
  'packages/watcher/test/file-limits.test.ts',
  'packages/watcher/test/local-servers.test.ts',
  'test/bootstrap.test.ts',
  'test/cluster.test.ts',
  'test/one-catalog.test.ts',
  'test/python-checks.test.ts',
  'test/service-views.test.ts',
  'test/sim-command.test.ts',
  'test/sim-worker.test.ts',
  'test/vectors.test.ts',
]

/** Beginnings of the paths that start first, so that no long file runs alone at the end. */
const LONG = [
  'test/e2e/git-install',
  'test/releases/',
  'test/nemesis/',
  'test/story/',
  'test/zynd/',
  'test/clients/same-as-direct',
  'test/browser/dashboard',
  'test/browser/keycloak',
  'test/e2e/',
  'packages/search/test/search-laws',
  'packages/simulator/',
  'packages/core/',
  'packages/mesh-libp2p/',
  'packages/node/',
  'packages/runtime/',
  'packages/search/',
]

/** Tests that CI may skip, by file and by the reason that the test gives. Any other skipped test fails the run. */
const ALLOWED_SKIPS: readonly { path: string; reason: RegExp }[] = [
  // CI need not run as root.
  { path: 'packages/node/test/admin-tokens.test.ts', reason: /^only root can change owners$/ },
  { path: 'packages/data/test/backup.test.ts', reason: /^only root can change owners$/ },
  { path: 'test/clients/relay.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/e2e/tutorial.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/e2e/way-out.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/releases/manual.test.ts', reason: /^network namespaces are not available$/ },
  { path: 'test/nemesis/short-run.test.ts', reason: /^network namespaces need root on Linux$/ },
]

const rankIn = (beginnings: readonly string[], path: string): number =>
  beginnings.findIndex((beginning) => path.startsWith(beginning))

/** Returns true for the files of `npm run test:all`. Container tests and benchmarks have separate commands. */
export function isTestFile(path: string): boolean {
  return /^(packages\/[^/]+\/)?test\/(?!compose\/|bench\/)(.+\/)?[^/]+\.test\.ts$/.test(path)
}

/** Returns true for the files of `npm test`. */
export const isQuick = (path: string): boolean =>
  PROCESS_TESTS.test(path) ? QUICK.includes(path) : rankIn(SLOW, path) < 0

/** Returns true for a file that may start the bundled command. */
export const startsProcesses = (path: string): boolean => PROCESS_TESTS.test(path)

/** Returns true for a file that needs a process of its own: the helpers of these tests keep state for one file. */
export const isAlone = (path: string): boolean => PROCESS_TESTS.test(path) || MEMORY_TESTS.test(path)

/**
 * Divides the full suite, so that each file runs once. `quick` is `npm test`. CI runs `seeds` beside `main`, and `install`
 * beside the container test. `faults` belongs to `.ci/run --faults`.
 */
export function partOf(path: string): 'quick' | 'main' | 'install' | 'seeds' | 'faults' {
  if (isQuick(path)) return 'quick'
  if (LONG_RUN.includes(path)) return 'faults'
  if (INSTALL.includes(path)) return 'install'
  return isPure(path) ? 'seeds' : 'main'
}

export const isDelicate = (path: string): boolean => DELICATE_TESTS.test(path)

export const isPure = (path: string): boolean => PURE_TESTS.test(path)

/** Returns true for a file that may run more cases under `ROLLCALL_TEST_DEPTH`. */
export const hasDepth = (path: string, text: string): boolean =>
  path.startsWith('packages/simulator/') || text.includes("from 'fast-check'")

export const mayBeSkipped = (path: string): boolean => ALLOWED_SKIPS.some((allowed) => allowed.path === path)

export const isAllowedSkip = (path: string, reason: string): boolean =>
  ALLOWED_SKIPS.some((allowed) => allowed.path === path && allowed.reason.test(reason))

/** Sorts files into the order in which they start: those with real processes, the long ones, the rest. */
export function inStartOrder(paths: readonly string[]): string[] {
  const rank = (path: string): number => (rankIn(LONG, path) < 0 ? LONG.length : rankIn(LONG, path))
  return paths.toSorted((a, b) => Number(isAlone(b)) - Number(isAlone(a)) || rank(a) - rank(b))
}
