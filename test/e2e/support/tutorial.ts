/** Follows docs/tutorial.md as it is printed. A network of its own leaves its ports free. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Running } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { canIsolate } from '../../clients/support/isolated.ts'
import { killWithThisProcess, ROLLCALL } from './node-process.ts'
import { until, within } from './wait.ts'

const WAIT_MS = 90_000
export const TUTORIAL = readFileSync(join(repoRoot, 'docs/tutorial.md'), 'utf8')
/** Code blocks, and the sentences that tell the reader to do something. */
const STEPS = /^```(?<kind>\w+)\n(?<code>.*?)^```$|Save [^`]*? as `(?<file>[^`]+)`|(?<stop>Press Ctrl-C)/gms
/** npx takes more processor time to find a command than a short one takes to run. Commands that keep running get the real npx. */
const DIRECT_NPX = 'npx() { "./node_modules/.bin/$@"; }'

/** `…` stands for any text, and columns may be wider. */
const patternOf = (line: string): RegExp =>
  new RegExp(
    line
      .trim()
      .replace(/^… /, '')
      .replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
      .replaceAll(/ +/g, ' +')
      .replaceAll('…', '.*'),
  )

/** A command goes on while its quotes are open or its line ends with a backslash. What follows is a part of its output. */
const commandsIn = (block: string) =>
  block
    .split(/^\$ /m)
    .slice(1)
    .map((text) => {
      const output = text.trimEnd().split('\n')
      let command = output.shift()
      while (/\\$|["']/.test(command.replaceAll(/'[^']*'|"[^"]*"/g, ''))) command += `\n${output.shift()}`
      return { command, expected: output.map(patternOf) }
    })

class Terminals {
  readonly #folder: string
  readonly #network: Running
  readonly #running: Running[] = []
  readonly #started: Running[] = []
  /** The variables and functions of the terminal in which the short commands run. */
  readonly #exports: string[]

  constructor(folder: string, network: Running, profile: readonly string[]) {
    this.#exports = [...profile]
    this.#folder = folder
    this.#network = network
  }

  async type(command: string, expected: readonly RegExp[]): Promise<void> {
    if (/^(?:export|unset) /.test(command)) return void this.#exports.push(command)
    if (command.endsWith('# keeps running')) {
      this.#running.push(this.#start(command))
      return this.show(expected, this.#running.slice(-1))
    }
    const run = () => within(WAIT_MS, command, this.#start([...this.#exports, command].join('\n')).ended)
    if (expected.length === 0) {
      const { code, stderr } = await run()
      return assert.equal(code, 0, `${command}: ${stderr}`)
    }
    // A reader types more slowly than the nodes agree.
    await until(WAIT_MS, command, async () => {
      const { code, stdout, stderr } = await run()
      assert.equal(code === 0, !expected[0].source.startsWith('rollcall:'), `${command}: ${stderr}`)
      for (const pattern of expected) assert.match(stdout + stderr, pattern)
      return true
    })
  }

  async show(expected: readonly RegExp[], terminals = this.#running): Promise<void> {
    await until(WAIT_MS, `${expected}`, async () => {
      for (const pattern of expected)
        assert.match(terminals.map(({ stdout, stderr }) => stdout + stderr).join(), pattern)
      return true
    })
  }

  async interrupt(): Promise<void> {
    const running = this.#running.splice(0).filter(({ hasEnded }) => !hasEnded)
    for (const { child } of running) process.kill(-child.pid, 'SIGINT')
    await within(WAIT_MS, 'the end of all terminals', Promise.all(running.map(({ ended }) => ended)))
  }

  /** The nodes of `rollcall dev` are in other groups, and end with it. */
  readonly kill = (): void => {
    for (const { hasEnded, child } of this.#started) if (!hasEnded) process.kill(-child.pid, 'SIGKILL')
  }

  #start(command: string): Running {
    const inNetwork = ['--target', String(this.#network.child.pid), '--user', '--net', '--preserve-credentials']
    const env = { PATH: process.env.PATH, HOME: this.#folder, npm_config_update_notifier: 'false' }
    this.#started.push(
      new Running(spawn('nsenter', [...inNetwork, 'bash', '-c', command], { cwd: this.#folder, env, detached: true })),
    )
    return this.#started.at(-1)
  }
}

/**
 * Follows the first `parts` in a folder in which rollcall is installed. Returns the number of commands.
 * @param profile lines of the shell that precede each short command.
 */
export const followTutorial = async (
  folder: string,
  parts = Infinity,
  page = TUTORIAL,
  profile: readonly string[] = [],
): Promise<number> => {
  const holder = spawn('unshare', [
    '--user',
    '--map-root-user',
    '--net',
    'sh',
    '-c',
    'ip link set lo up && echo up && exec cat',
  ])
  killWithThisProcess(holder)
  const network = new Running(holder)
  const terminals = new Terminals(folder, network, profile)
  process.once('exit', terminals.kill)
  let [name, typed] = ['', 0]
  try {
    await network.printed(/up/)
    for (const { groups } of page
      .split(/^## (?=\d)/m)
      .slice(1, 1 + parts)
      .join('')
      .matchAll(STEPS)) {
      const { kind, code, file, stop } = groups
      if (file !== undefined) name = file
      else if (stop !== undefined) await terminals.interrupt()
      else if (kind === 'text') await terminals.show(code.trim().split('\n').map(patternOf))
      else if (kind !== 'console') writeFileSync(join(folder, name), code)
      else if (!code.startsWith('$ npm install'))
        for (const { command, expected } of commandsIn(code)) {
          await terminals.type(command, expected)
          typed++
        }
    }
    return typed
  } finally {
    await terminals.interrupt().finally(() => {
      terminals.kill()
      holder.kill()
    })
  }
}

export const testTutorial = (page: string): void => {
  const skip = !canIsolate() && 'network namespaces are not available'
  test('the commands of the tutorial work in a row, and print what it shows', { skip }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'rollcall-tutorial-'))
    t.after(() => rmSync(folder, { recursive: true, force: true }))
    // The tests of the tarball and of the git URL install it.
    mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
    symlinkSync(ROLLCALL, join(folder, 'node_modules/.bin/rollcall'))
    writeFileSync(join(folder, 'package.json'), '{}')
    assert.ok((await followTutorial(folder, Infinity, page, [DIRECT_NPX])) > 20)
  })
}
