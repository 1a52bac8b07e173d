/** What differs on Windows and macOS, as far as a POSIX system can show it. `scripts/try-install.mjs` tries the real ones. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs, { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { build } from 'esbuild'
import { writeUserFile } from '../packages/base/identity/src/user-file.ts'
import { writeSecretFile } from '../packages/base/identity/src/whole-file.ts'
import { isRunning } from '../packages/calls/calls/test/nodes/support/servers.ts'
import { environmentOf, outputOf, ProcessPipe } from '../packages/calls/upstream/src/index.ts'
import { guardContainer } from '../packages/calls/upstream/src/process/container.ts'
import { Child } from '../packages/calls/watcher/src/process/child.ts'
import { engineAddress } from '../packages/calls/watcher/src/sources/docker/address.ts'
import { shellQuote, withVariables } from '../packages/command/terminal/src/output/shell-quote.ts'
import { fromEnvironment } from '../packages/node/node/src/config/sources.ts'
import { loadSeedFile } from '../packages/registry/data/src/seed-file.ts'
import { copyStore, fillView } from '../packages/registry/store-level/src/store-files.ts'
import { replaceModule } from '../scripts/pack/replace-module.ts'
import { repoRoot } from '../scripts/repo.ts'
import { until } from './e2e/support/wait.ts'

/** Until the end of the test. Returns a function that makes paths in a new folder. */
const pretend = (t: TestContext, platform: NodeJS.Platform): ((name: string) => string) => {
  const [real, folder] = [process.platform, mkdtempSync(join(tmpdir(), 'rollcall-systems-'))]
  Object.defineProperty(process, 'platform', { value: platform })
  t.after(() => {
    Object.defineProperty(process, 'platform', { value: real })
    rmSync(folder, { recursive: true })
  })
  return (name) => join(folder, name)
}

const writeScript = (path: string, text: string): string => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  return path
}

const hasEnded = (pid: number): boolean =>
  !/^[^Z]/.test(execFileSync('sh', ['-c', `ps -o stat= -p ${pid} || true`], { encoding: 'utf8' }).trim())

/** Starts a script that names a process of its own as `$!`, and returns that id. */
const startServer = async (t: TestContext, script: string, end: string) => {
  const command = ['sh', '-c', `${script} echo '{"jsonrpc":"2.0","id":'$!',"result":{}}'; ${end}`]
  let named: number | undefined
  const pipe = new ProcessPipe(command, {}, { onMessage: ({ value }) => (named = value.id), onEnd: () => undefined })
  const { value: pid } = await until(10_000, 'the server', async () => named ?? false)
  t.after(() => isRunning(pid) && process.kill(pid, 'SIGKILL'))
  return { pipe, pid }
}

test('without /proc, what a script has started ends with its session', async (t) => {
  pretend(t, 'darwin')
  const read = t.mock.method(fs, 'readdirSync')
  syncBuiltinESMExports()
  t.after(() => {
    read.mock.restore()
    syncBuiltinESMExports()
  })
  // The first loses its parent at once. The second hides its variables, as the system's own programs may.
  const servers = [await startServer(t, 'sleep 600 &', 'read _'), await startServer(t, 'env -i sleep 600 &', 'wait')]
  await Promise.all(servers.map(({ pipe }) => pipe.close()))
  await until(10_000, 'the end of both', async () => servers.every(({ pid }) => hasEnded(pid)))
  assert.equal(read.mock.callCount(), 0)
})

test('without /proc, the servers of a killed watcher are found with ps', async (t) => {
  const at = pretend(t, 'darwin')
  // The shell of the reaper sees the end of its input, as if this process had been killed.
  const script = `import { reapLater } from ${JSON.stringify(new URL('../packages/calls/upstream/src/process/reaper.ts', import.meta.url))}
    Object.defineProperty(process, 'platform', { value: 'darwin' })
    reapLater(process.argv[1])
    process.exit()`
  const { pipe, pid } = await startServer(t, `ROLLCALL_RUN_ID=run-${process.pid} sleep 600 &`, 'read _')
  t.after(() => pipe.close())
  // Only the way through /proc needs it.
  writeScript(at('cut'), 'exit 1')
  execFileSync(process.execPath, ['--input-type=module', '-e', script, `run-${process.pid}`], {
    env: { PATH: `${at('')}:${process.env.PATH}` },
  })
  await until(10_000, 'its end', async () => hasEnded(pid))
})

test('on Windows, a wrapped command ends with its tree, and gets no signal that the console has sent', async (t) => {
  const at = pretend(t, 'win32')
  writeScript(at('System32/taskkill.exe'), `echo "$1 $2 $3" > ${at('asked')}; kill -9 "$4"`)
  process.env.SystemRoot = at('')
  t.after(() => delete process.env.SystemRoot)
  const child = await Child.start({ command: ['sleep', '600'], variables: {}, isForeground: false })
  t.after(() => child.stop())
  child.forward('SIGHUP')
  child.forward('SIGTERM')
  assert.deepEqual([await child.ended, readFileSync(at('asked'), 'utf8')], [137, '/T /F /PID\n'])
})

test('on Windows, the container of docker.exe is removed without a shell', async (t) => {
  const at = pretend(t, 'win32')
  const docker = writeScript(at('docker.exe'), `echo "$@" >> asked; printf 'a1\\r\\n'`)
  await guardContainer([docker, 'run', '--rm', 'image'], 'id', { cwd: at(''), env: {} })?.remove()
  assert.equal(readFileSync(at('asked'), 'utf8'), 'ps -aq --filter label=rollcall-run=id\nrm -fv a1\n')
  assert.equal(engineAddress({ HOME: at('') }).options.socketPath, '//./pipe/docker_engine')
})

test('a command that fails is reported without its arguments', async () => {
  const run = (...command: string[]) => outputOf(command, { env: process.env }).catch(({ message }) => message)
  assert.deepEqual(
    [await run('sh', '-c', 'echo denied >&2; exit 1'), await run('sh', '-c', 'exit 3'), await run('missing', 'secret')],
    ['denied', '3', 'ENOENT'],
  )
  assert.throws(() => new ProcessPipe(['sh', 'secret\0'], {}, {}), /cannot be started: ERR_INVALID_ARG_VALUE$/)
})

test('on Windows, the names of variables have no case, and a server gets those that programs need', (t) => {
  pretend(t, 'win32')
  const env = { Path: 'C:\\Windows', rollcall_token: 'secret', Api_Key: 'secret' }
  const { Path, PATH, rollcall_token, Api_Key } = environmentOf(
    { env, ownEnv: { Path: 'own', API_KEY: undefined } },
    '',
  )
  assert.deepEqual([Path, PATH, rollcall_token, Api_Key], ['own', undefined, undefined, undefined])
  const needed = ['ProgramData', 'ProgramW6432', 'CommonProgramFiles(x86)', 'COMPUTERNAME', 'PSModulePath', 'PATHEXT']
  const given = environmentOf({ env: Object.fromEntries(needed.map((name) => [name, '1'])), inheritsEnv: false }, '')
  assert.deepEqual(
    needed.filter((name) => !(name in given)),
    [],
  )
})

test('on Windows, a key is not called exposed, and a copy of a store syncs only what is open for writing', async (t) => {
  const at = pretend(t, 'win32')
  writeFileSync(at('CURRENT'), Buffer.alloc(32), { mode: 0o666 })
  assert.equal((await loadSeedFile(at('CURRENT'))).isExposed, false)
  const handle = await fs.promises.open(at('CURRENT'))
  await handle.close()
  const sync = t.mock.method(Object.getPrototypeOf(handle), 'sync', function () {
    return this.truncate(32)
  })
  await copyStore(at(''), at('copy'))
  assert.equal(sync.mock.callCount(), 1)
})

test('on Windows, a view of a store has no symbolic links, and the variable of a setting has no case', async (t) => {
  const at = pretend(t, 'win32')
  for (const name of ['LOCK', '5.ldb']) writeFileSync(at(name), '')
  mkdirSync(at('view'))
  await fillView(at(''), at('view'))
  assert.equal(fs.lstatSync(at('view/5.ldb')).nlink, 2)
  assert.equal(fromEnvironment({ Rollcall_Log_Level: 'debug' }).given.length, 1)
})

test('on Windows, a file is replaced although another process has it open for a moment', async (t) => {
  const at = pretend(t, 'win32')
  const mocks = [t.mock.method(fs, 'renameSync'), t.mock.method(fs.promises, 'rename')]
  for (const { mock } of mocks)
    mock.mockImplementationOnce(() => {
      throw Object.assign(new Error('in use'), { code: 'EPERM' })
    })
  syncBuiltinESMExports()
  t.after(() => {
    t.mock.restoreAll()
    syncBuiltinESMExports()
  })
  writeUserFile(at('one'), 'new')
  await writeSecretFile(at('two'), 'new', { overwrite: true })
  assert.deepEqual([readFileSync(at('one'), 'utf8'), readFileSync(at('two'), 'utf8')], ['new', 'new'])
})

test('advice is quoted for a POSIX shell, and for PowerShell on Windows', (t) => {
  const text = `Ada's $HOME \\ "x"`
  const line = withVariables({ TEXT: text }, `sh -c 'printf %s "$TEXT$0"' ${shellQuote(text)}`)
  assert.equal(execFileSync('sh', ['-c', line], { encoding: 'utf8' }), text + text)
  pretend(t, 'win32')
  assert.equal(
    ['C:\\data', "C:\\Ada's ’", 'a,b', '--', '--data', '$x', ''].map(shellQuote).join(' '),
    "C:\\data 'C:\\Ada''s ’’' 'a,b' '--' --data '$x' ''",
  )
  assert.equal(withVariables({ A: 'b' }, 'rollcall ls'), "$env:A='b'; rollcall ls")
})

test('the bundle replaces a module on Windows too, and fails if it lacks that module', async () => {
  const plugin = replaceModule('dashboard/dist/index.js', () => '')
  let filter = /$^/
  plugin.setup({ onLoad: (options) => (filter = options.filter), onEnd: () => undefined })
  assert.match('C:\\rollcall\\packages\\dashboard\\dist\\index.js', filter)
  const built = build({ stdin: { contents: '' }, write: false, logLevel: 'silent', plugins: [plugin] })
  await assert.rejects(built, /has no file that ends with dashboard/)
})

test('npm run cluster replaces a POSIX shell, and runs after an assignment in cmd.exe', (t) => {
  const at = pretend(t, process.platform)
  const { cluster } = JSON.parse(readFileSync(join(repoRoot, 'package.json'), 'utf8')).scripts
  assert.match(cluster, /^set [^&]*& node [^&]*$/)
  writeScript(at('node'), 'echo $$')
  const env = { PATH: `${at('')}:${process.env.PATH}` }
  const [shell, node] = execFileSync('sh', ['-c', `echo $$; ${cluster}; true`], { env, encoding: 'utf8' }).split('\n')
  assert.equal(node, shell)
})

test('a checkout has LF also where Git prefers CRLF', (t) => {
  const at = pretend(t, process.platform)
  writeFileSync(at('.gitattributes'), readFileSync(join(repoRoot, '.gitattributes')))
  const script = 'git init -q; echo a > a.ts; git add .; rm a.ts; git -c core.autocrlf=true checkout -q a.ts; cat a.ts'
  assert.equal(execFileSync('sh', ['-c', script], { cwd: at(''), env: { PATH: process.env.PATH } }).toString(), 'a\n')
})
