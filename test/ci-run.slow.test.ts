/** Runs `.ci/run` in a small repository, with stand-ins for the programs that it starts. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { changedSince } from '../scripts/choose-tests.ts'
import { repoRoot } from '../scripts/repo.ts'

const git = (root, ...args) =>
  execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args], {
    cwd: root,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim()

const PROGRAMS =
  `npm docker python3 python3.14 go chromium-headless-shell nginx caddy haproxy tinyproxy jq prometheus promtool
  prometheus-alertmanager dig systemd-analyze pg_lsclusters ip nft rsyslogd curl openssl prlimit unshare apt-get mvn micromamba`.split(
    /\s+/,
  )
const STAND_IN = `#!/bin/sh
case $0 in */npm | */docker | */mvn | */micromamba) echo "$(basename "$0") $*" >>"$HOME/calls" ;; esac
case $0 in */npm) eval "$DURING_TESTS" ;; esac
echo 'tests: 1 passed, 0 failed, 0 skipped'
`
const [BROWSER, SEEDS] = ['test/browser/a.slow.test.ts', 'packages/registry/core/test/a.slow.test.ts']
const PAGE = 'packages/clients/dashboard/src/page.ts'

/** A repository with the real script, two slow tests and the container test. */
const smallRepository = (t) => {
  const home = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  const root = join(home, 'repository')
  const write = (path, text = path) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode: 0o755 })
  }
  for (const program of PROGRAMS) write(`../bin/${program}`, STAND_IN)
  for (const path of ['.ci/run', 'scripts/choose-tests.ts', 'scripts/repo.ts', 'scripts/test-files.ts'])
    cpSync(join(repoRoot, path), join(root, path))
  for (const path of [BROWSER, SEEDS, PAGE, 'test/compose/main.ts', 'docs/examples/go/a.go']) write(path)
  write('package.json', '{ "type": "module" }')
  write('scripts/bootstrap.mjs', "console.log('tests: 1 passed, 0 failed, 0 skipped')")
  const commit = () => {
    git(root, 'add', '--all')
    git(root, 'commit', '--no-gpg-sign', '--message', 'change')
    return git(root, 'rev-parse', 'HEAD')
  }
  git(root, 'init')
  /** Returns the exit code, the slow tests and the costly programs that were started, and the commit that counts as passed. */
  const run = (args = [], DURING_TESTS = '') => {
    writeFileSync(join(home, 'calls'), '')
    const env = { HOME: home, PATH: `${home}/bin:${process.env.PATH}`, DURING_TESTS }
    const { status } = spawnSync(join(root, '.ci/run'), args, { env })
    const calls = readFileSync(join(home, 'calls'), 'utf8')
    assert.equal(calls.includes('npm test --'), !args.includes('--dry-run'))
    const ran = [BROWSER, SEEDS, 'docker', 'mvn', 'micromamba'].filter((word) => calls.includes(word))
    return { status, ran, passed: git(root, 'for-each-ref', '--format=%(objectname)', 'refs/ci') }
  }
  return { root, write, commit, run }
}

const skip = process.platform !== 'linux' && '.ci/run needs Linux'
const FAILING_SEEDS = 'case $* in *"--part seeds"*) echo "tests: 1 passed, 1 failed, 0 skipped"; exit 1 ;; esac'
const ALL = [BROWSER, SEEDS, 'docker']

test('.ci/run runs everything until a commit has passed, and then what the changes since can break', { skip }, (t) => {
  const { write, commit, run } = smallRepository(t)
  const first = commit()
  assert.deepEqual(run(), { status: 0, ran: ALL, passed: first })
  write(PAGE, 'changed')
  const second = commit()
  assert.deepEqual(run(['--dry-run']), { status: 0, ran: [], passed: first })
  assert.deepEqual(run(), { status: 0, ran: [BROWSER], passed: second })
  assert.deepEqual(run(['--all']), { status: 0, ran: ALL, passed: second })
  assert.deepEqual(run(['--since', '1'.repeat(40)]).ran, ALL)
})

test('.ci/run records no commit after a failure, with other files in the tree, or on the word of --since', {
  skip,
}, (t) => {
  const { write, commit, run } = smallRepository(t)
  const first = commit()
  assert.deepEqual(run([], FAILING_SEEDS), { status: 1, ran: ALL, passed: '' })
  assert.deepEqual(run(['--since', first]), { status: 0, ran: [], passed: '' })
  assert.deepEqual(run([], 'touch stray'), { status: 0, ran: ALL, passed: '' })
  write('stray')
  assert.deepEqual(run([], 'rm -f stray'), { status: 0, ran: ALL, passed: '' })
})

test('committed, edited and untracked files count as changed, and so do both names of a renamed one', (t) => {
  const { root, write, commit } = smallRepository(t)
  const first = commit()
  git(root, 'mv', PAGE, 'moved.ts')
  commit()
  write(BROWSER, 'edited')
  write('docs/für dich.txt')
  assert.deepEqual(changedSince(first, root).sort(), ['docs/für dich.txt', 'moved.ts', PAGE, BROWSER])
})
