/** Runs the commands of the guides and runbooks as operators do, in a shell. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Ended, Running } from '../../../packages/command/cli/test/command.ts'
import { readRepo, repoRoot } from '../../../scripts/repo.ts'

/** Has a test of its own, which runs whole blocks. */
export const COMPANY_PAGE = 'docs/company.md'

export const PAGE = readRepo((path) => /^docs\/(?:operating|deploy|runbooks|zynd)\.md$/.test(path))
  // The other commands of Zynd's page need its SDKs, and have their tests in test/zynd.
  .map(({ path, text }) => (path.endsWith('zynd.md') ? text.slice(text.indexOf('## Move from AgentDNS')) : text))
  .join('\n')

/** Lines in code blocks that call `rollcall` on the machine of the reader, without their comments. */
export const COMMANDS: readonly string[] = [...PAGE.matchAll(/^```sh\n([\s\S]*?)^```$/gm)]
  .flatMap(([, block = '']) => block.split('\n'))
  .filter((line) => /^(?:ROLLCALL_JOIN=… )?rollcall /.test(line))
  .map((line) => line.replace(/ +#.*$/, ''))

/** A machine of an operator: a folder, in which commands run with relative paths. */
export class Machine {
  static readonly #ran = new Set<string>()
  readonly folder: string
  readonly #environment: Record<string, string>
  readonly #started: Running[] = []

  constructor(environment: Readonly<Record<string, string>>) {
    this.folder = mkdtempSync(join(tmpdir(), 'rollcall-guide-'))
    const programs = join(this.folder, 'bin')
    mkdirSync(programs)
    const program = process.env.ROLLCALL_TEST_PROGRAM ?? join(repoRoot, 'packages/command/cli/bin/rollcall.js')
    writeFileSync(join(programs, 'rollcall'), `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`, {
      mode: 0o755,
    })
    const { PATH = '' } = process.env
    this.#environment = { PATH: `${programs}:${PATH}`, HOME: this.folder, ...environment }
  }

  /** Commands of the page that no machine has run. */
  static get missed(): readonly string[] {
    return COMMANDS.filter((command) => !Machine.#ran.has(command))
  }

  /** Starts the command of the page that begins with `start`, with the names and addresses of a test. */
  start(start: string, replacements: Readonly<Record<string, string>> = {}): Running {
    const command = COMMANDS.find((one) => one.startsWith(start)) ?? assert.fail(`no guide or runbook has ${start}`)
    Machine.#ran.add(command)
    let text = command
    for (const [from, to] of Object.entries(replacements)) {
      assert.ok(text.includes(from), `${command} contains ${from}`)
      text = text.replaceAll(from, () => to)
    }
    return this.startShell(text)
  }

  /** Runs a command of the page, which must succeed. Returns its output. */
  run(start: string, replacements: Readonly<Record<string, string>> = {}): Promise<string> {
    return outputOf(this.start(start, replacements))
  }

  /** Runs a command that the page mentions in a sentence, or that prepares the test. */
  shell(text: string): Promise<string> {
    return outputOf(this.startShell(text))
  }

  startShell(text: string): Running {
    // The shell replaces itself by the program, which can then be stopped.
    const child = spawn('bash', ['-c', text], { cwd: this.folder, env: this.#environment })
    const running = new Running(child)
    this.#started.push(running)
    return running
  }

  /** Sets an environment variable for all later commands. */
  set(name: string, value: string): void {
    this.#environment[name] = value
  }

  async clear(): Promise<void> {
    for (const running of this.#started) if (!running.hasEnded) running.kill('SIGKILL')
    await Promise.all(this.#started.map(({ ended }): Promise<Ended> => ended))
    rmSync(this.folder, { recursive: true, force: true })
  }
}

const outputOf = async (running: Running): Promise<string> => {
  const { code, stdout, stderr } = await running.ended
  assert.equal(code, 0, `${running.child.spawnargs.at(-1)}: ${stdout}${stderr}`)
  return stdout.trim()
}
