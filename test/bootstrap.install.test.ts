/** Tests of scripts/bootstrap.mjs and scripts/prepare.mjs in a small checkout with a fake npm. */

import assert from 'node:assert/strict'
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, test } from 'node:test'
import { repoRoot } from '../scripts/repo.ts'

const folders: string[] = []
after(() => {
  for (const folder of folders) rmSync(folder, { recursive: true })
})

/** Fake npm and compiler that record their calls. */
const fakeNpm = `#!/usr/bin/env node
  import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
  appendFileSync('calls', 'npm ' + process.argv[2] + '\\n')
  console.log('npm warn something old')
  mkdirSync('node_modules/typescript/bin', { recursive: true })
  writeFileSync('node_modules/.package-lock.json', '{}')
  writeFileSync('node_modules/typescript/bin/tsc',
    "require('node:fs').appendFileSync('calls', 'tsc ' + process.argv.slice(2).join(' ') + '\\\\n')")
`

function makeCheckout(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'rollcall-bootstrap-')))
  folders.push(folder)
  mkdirSync(join(folder, 'scripts'))
  mkdirSync(join(folder, 'packages/registry/core'), { recursive: true })
  mkdirSync(join(folder, 'fake'), { recursive: true })
  copyFileSync(join(repoRoot, 'scripts/bootstrap.mjs'), join(folder, 'scripts/bootstrap.mjs'))
  writeFileSync(join(folder, 'package.json'), '{"type":"module","engines":{"node":">=26"}}')
  writeFileSync(join(folder, 'package-lock.json'), '{}')
  writeFileSync(join(folder, 'packages/registry/core/package.json'), '{}')
  writeFileSync(join(folder, 'packages/registry/core/tsconfig.json'), '{}')
  writeFileSync(join(folder, 'fake/package.json'), '{"type":"module"}')
  writeFileSync(join(folder, 'fake/npm'), fakeNpm, { mode: 0o755 })
  writeFileSync(
    join(folder, 'scripts/hello.mjs'),
    "console.log('hello', ...process.argv.slice(2)); process.exitCode = 7",
  )
  return folder
}

type Ended = { code: number | null; out: string; err: string }

const withFakeNpm = (folder: string): NodeJS.ProcessEnv => ({
  PATH: [join(folder, 'fake'), process.env.PATH].join(delimiter),
})

function start(folder: string, args: string[]): { child: ChildProcess; ended: Promise<Ended> } {
  const child = spawn(process.execPath, ['scripts/bootstrap.mjs', ...args], {
    cwd: folder,
    env: withFakeNpm(folder),
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let out = ''
  let err = ''
  child.stdout.on('data', (data) => {
    out += data
  })
  child.stderr.on('data', (data) => {
    err += data
  })
  return { child, ended: once(child, 'close').then(([code]) => ({ code, out, err })) }
}

/** Returns and clears the recorded calls of npm and the compiler. */
function takeCalls(folder: string): string[] {
  const file = join(folder, 'calls')
  if (!existsSync(file)) return []
  const calls = readFileSync(file, 'utf8').trim().split('\n')
  rmSync(file)
  return calls
}

test('a fresh checkout is installed and built; arguments and exit code of the script are passed through', async () => {
  const folder = makeCheckout()
  const first = await start(folder, ['scripts/hello.mjs', '--nodes', '3']).ended
  assert.deepEqual({ code: first.code, out: first.out }, { code: 7, out: 'hello --nodes 3\n' })
  assert.match(first.err, /installing …/)
  assert.deepEqual(takeCalls(folder), ['npm install', 'tsc -b packages/registry/core/tsconfig.json'])

  await start(folder, ['scripts/hello.mjs']).ended
  assert.deepEqual(
    takeCalls(folder),
    ['tsc -b packages/registry/core/tsconfig.json'],
    'an unchanged lockfile is not installed again',
  )

  utimesSync(join(folder, 'node_modules/.package-lock.json'), 1, 1)
  await start(folder, ['scripts/hello.mjs']).ended
  assert.deepEqual(
    takeCalls(folder),
    ['npm install', 'tsc -b packages/registry/core/tsconfig.json'],
    'a changed lockfile is installed',
  )
})

test('a failed installation or build ends the run with an error message', async () => {
  const folder = makeCheckout()
  writeFileSync(join(folder, 'fake/npm'), '#!/bin/sh\nexit 3')
  const noInstall = await start(folder, ['scripts/hello.mjs']).ended
  assert.deepEqual({ code: noInstall.code, out: noInstall.out }, { code: 3, out: '' })
  assert.match(noInstall.err, /npm install failed/)

  writeFileSync(
    join(folder, 'fake/npm'),
    fakeNpm.replace("require('node:fs')", "process.exitCode = 2; require('node:fs')"),
  )
  const noBuild = await start(folder, ['scripts/hello.mjs']).ended
  assert.deepEqual({ code: noBuild.code, out: noBuild.out }, { code: 2, out: '' })
  assert.match(noBuild.err, /the build failed/)
})

test('prepare builds the package for another project, and does nothing after an installation in the checkout', () => {
  const folder = makeCheckout()
  copyFileSync(join(repoRoot, 'scripts/prepare.mjs'), join(folder, 'scripts/prepare.mjs'))
  writeFileSync(join(folder, 'scripts/bootstrap.mjs'), 'process.exitCode = 7')
  const prepare = (npm_command: string, npm_config_local_prefix: string): number | null =>
    spawnSync(process.execPath, ['scripts/prepare.mjs'], { cwd: folder, env: { npm_command, npm_config_local_prefix } })
      .status
  assert.deepEqual([prepare('ci', folder), prepare('ci', tmpdir()), prepare('pack', folder)], [0, 7, 7])
})

test('prepare names the option that a global installation from a git URL needs', () => {
  const prepare = (more: NodeJS.ProcessEnv) =>
    spawnSync(process.execPath, ['scripts/prepare.mjs'], {
      cwd: repoRoot,
      env: { _PACOTE_NO_PREPARE_: 'git+file:///rollcall', npm_config_global: 'true', ...more },
      encoding: 'utf8',
    })
  assert.match(prepare({}).stderr, /add --install-links/)
  assert.equal(prepare({ npm_config_install_links: 'true' }).status, 0)
})

test('an old Node version and a missing argument are rejected with an error message', async () => {
  const folder = makeCheckout()
  assert.match((await start(folder, []).ended).err, /^usage: /)
  writeFileSync(join(folder, 'package.json'), '{"engines":{"node":">=100.1"}}')
  const old = await start(folder, ['scripts/hello.mjs']).ended
  assert.equal(old.code, 1)
  assert.match(old.err, /^rollcall requires Node 100\.1 or newer; this is Node \d/)
  assert.deepEqual(takeCalls(folder), [])
})

for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  test(`${signal} is forwarded to the script, which can shut down cleanly`, async () => {
    const folder = makeCheckout()
    const script = `
      process.on('${signal}', () => { console.log('stopped'); process.exitCode = 5; clearInterval(alive) })
      const alive = setInterval(() => {}, 1000)
      console.log('ready')`
    writeFileSync(join(folder, 'scripts/wait.mjs'), script)
    const { child, ended } = start(folder, ['scripts/wait.mjs'])
    child.stdout?.once('data', () => child.kill(signal))
    const { code, out } = await ended
    assert.deepEqual({ code, out }, { code: 5, out: 'ready\nstopped\n' })
  })
}

test('every script of the project answers --help, and a wrong option, without a stack trace', () => {
  const manifest = readFileSync(join(repoRoot, 'package.json'), 'utf8')
  const scripts = new Set(manifest.match(/(?<=bootstrap\.mjs )\S+\.ts/g))
  const node = (...args) => spawnSync(process.execPath, args, { cwd: repoRoot, encoding: 'utf8' })
  assert.ok(scripts.has('test/nemesis/main.ts'))
  for (const script of scripts) {
    const source = readFileSync(join(repoRoot, script), 'utf8')
    const directly = (option) => node('--conditions=@rollcall/source', script, option)
    const help = source.includes('--help') ? directly('--help') : node('scripts/bootstrap.mjs', script, '--help')
    assert.equal(help.status, 0, script)
    assert.match(help.stdout + help.stderr, /npm (?:run|test)|bootstrap\.mjs/, script)
    if (!/parse(?:Args|Options)\(/.test(source)) continue
    const { status, stdout, stderr } = directly('--wrong')
    assert.equal(status, 2, script)
    assert.match(stdout + stderr, /^Unknown option '--wrong'/, script)
  }
})
