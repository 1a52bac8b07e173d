/**
 * Installs dependencies and builds the packages if needed, then runs a script from the sources. Works in a fresh checkout.
 *
 *   node scripts/bootstrap.mjs SCRIPT [ARGUMENT…]
 *
 * `npm run cluster` puts `set _=; exec env _=\&` before that. A POSIX shell reads an `exec`, without which npm's signals would stop
 * at the shell. cmd.exe has no `exec`: it sets an unused variable, and runs what follows the `&`.
 *
 * Plain JavaScript without dependencies, because nothing is installed yet. Standard output belongs to the script.
 */
import { spawn } from 'node:child_process'
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { constants } from 'node:os'
import { fileURLToPath } from 'node:url'

const COMPILER = 'node_modules/typescript/bin/tsc'

function fail(message, code = 1) {
  console.error(message)
  process.exit(code)
}

/** Resolves with the exit code of a program, or with 128 + the number of the signal that ended it. */
function run(command, args, options = { stdio: ['ignore', 2, 2] }) {
  const child = spawn(command, args, options)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    // At a terminal, Ctrl-C already reaches the child, and a second one would end it without a clean shutdown. On Windows, all
    // signals come from the console, and `kill` allows no cleanup.
    const reachesChild = () => process.platform === 'win32' || (signal === 'SIGINT' && process.stdin.isTTY)
    process.on(signal, () => reachesChild() || child.kill(signal))
  }
  child.once('error', (error) => fail(`cannot start ${command}: ${error.message}`))
  return new Promise((done) => child.once('close', (code, signal) => done(code ?? 128 + constants.signals[signal])))
}

process.chdir(fileURLToPath(new URL('..', import.meta.url)))

const [required] = /[\d.]+/.exec(JSON.parse(readFileSync('package.json', 'utf8')).engines.node)
if (process.versions.node.localeCompare(required, 'en', { numeric: true }) < 0)
  fail(`rollcall requires Node ${required} or newer; this is Node ${process.versions.node}`)
if (process.argv.length < 3) fail('usage: node scripts/bootstrap.mjs SCRIPT [ARGUMENT…]', 2)

// The comment at the top of a script is its manual, unless it refers to a `--help` of its own.
if (process.argv[2].endsWith('.ts') && process.argv.slice(3).some((word) => word === '--help' || word === '-h')) {
  const [, comment] = /\/\*\*\s(.*?)\s*\*\//s.exec(readFileSync(process.argv[2], 'utf8'))
  if (!comment.includes('--help')) {
    console.log(comment.replace(/^ \* ?/gm, ''))
    process.exit(0)
  }
}

// npm writes node_modules/.package-lock.json at the end of each installation.
const changedMs = (path) => (existsSync(path) ? statSync(path).mtimeMs : 0)
if (!existsSync(COMPILER) || changedMs('node_modules/.package-lock.json') < changedMs('package-lock.json')) {
  console.error('installing …')
  // The first two options override what an npm that started this script passes on in the environment.
  const options = '--global=false --include=dev --no-save --prefer-offline --no-audit --no-fund --loglevel=error'
  // On Windows, npm is a `.cmd` file.
  const shell = process.platform === 'win32'
  const [command, ...args] = shell ? [`npm install ${options}`] : ['npm', 'install', ...options.split(' ')]
  const code = await run(command, args, { stdio: ['ignore', 2, 2], shell })
  if (code !== 0) fail('npm install failed; see its output above', code)
}

// Without the tests, so that a type error in a test does not prevent the cluster from starting.
const projects = globSync('packages/*/*/tsconfig.json')
const progress = setTimeout(() => console.error('building …'), 1_500)
const code = await run(process.execPath, [COMPILER, '-b', ...projects])
clearTimeout(progress)
if (code !== 0) fail('the build failed; see the compiler output above', code)

const script = ['--conditions=@rollcall/source', ...process.argv.slice(2)]
process.exitCode = await run(process.execPath, script, { stdio: 'inherit' })
