/** Tests that completion scripts list every command and option, and runs the bash one. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { describeProgram } from '../src/index.ts'
import { allCommands } from '../src/program/describe.ts'
import { atDesk } from './command.ts'

const hasShell = (shell: string): boolean => spawnSync(shell, ['--version']).error === undefined

/** Flags for a syntax check without execution. */
const CHECK = { bash: ['-n'], zsh: ['-n'], fish: ['--no-execute'] } as const

for (const shell of ['bash', 'zsh', 'fish'] as const) {
  test(`the ${shell} script lists every command and option, and has valid syntax`, () =>
    atDesk(async (desk) => {
      const { code, stdout, stderr } = await desk.call(['completion', shell])
      assert.equal(code, 0, stderr)
      for (const { path, aliases, options } of allCommands(describeProgram())) {
        for (const verb of [...path.slice(-1), ...aliases]) assert.match(stdout, new RegExp(`\\b${verb}\\b`))
        for (const name of options.flatMap(({ names }) => names)) {
          const word = shell === 'fish' ? name.replace(/^--?/, '') : name
          assert.ok(stdout.includes(word), `${path.join(' ')} ${name}`)
        }
      }
      if (!hasShell(shell)) return
      const script = desk.path('script')
      writeFileSync(script, stdout)
      const checked = spawnSync(shell, [...CHECK[shell], script], { encoding: 'utf8' })
      assert.equal(checked.status, 0, checked.stderr)
    }))
}

test('bash completes commands, subcommands, options and option values', (t) => {
  if (!hasShell('bash')) return t.diagnostic('bash is not installed')
  return atDesk(async (desk) => {
    const script = desk.path('script')
    writeFileSync(script, (await desk.call(['completion', 'bash'])).stdout)
    const complete = (...words: readonly string[]): string[] => {
      const code = `source "$0"; COMP_WORDS=(rollcall "$@"); COMP_CWORD=$#; _rollcall; printf '%s\\n' "\${COMPREPLY[@]}"`
      const { stdout, stderr } = spawnSync('bash', ['-c', code, script, ...words], { encoding: 'utf8' })
      assert.equal(stderr, '')
      return stdout.split('\n').filter((word) => word !== '')
    }
    assert.deepEqual(complete('wh'), ['whoami'])
    assert.deepEqual(complete('node', 'st').sort(), ['start', 'status'])
    assert.deepEqual(complete('node', 'config', 's'), ['show'])
    assert.deepEqual(complete('search', '--st'), ['--status'])
    assert.deepEqual(complete('search', '--status', ''), ['active', 'inactive', 'any'])
    assert.deepEqual(complete('ls', '--status', ''), ['active', 'inactive', 'any'])
    assert.deepEqual(complete('info', '--jso'), ['--json'])
    assert.deepEqual(complete('run', '--', 'no'), [])
  })
})
