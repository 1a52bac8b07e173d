import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeProgram } from '../src/index.ts'
import { atDesk } from './command.ts'

const FOR_KEY_FILES = ['register', 'update', 'deregister', 'keys', 'developer', 'handle', 'name']

/** Returns the commands that start an indented line, or stand in an indented list. */
const namesIn = (help: string): readonly string[] =>
  help.match(/^ {2}[a-z].*/gm).flatMap((line) => line.trim().split('  ')[0].split(/, ?/).filter(Boolean))

test('the main help fits on one screen, and names all commands but those for key files', () =>
  atDesk(async (desk) => {
    const { stdout } = await desk.call(['--help'])
    const lines = stdout.trimEnd().split('\n')
    assert.ok(lines.length <= 40, `${lines.length} lines`)
    assert.deepEqual(
      lines.filter((line) => line.length > 100),
      [],
    )
    const all = describeProgram().verbs.map(({ path }) => path[0])
    assert.deepEqual(
      namesIn(stdout),
      all.filter((name) => !FOR_KEY_FILES.includes(name)),
    )
    assert.match(stdout, /`rollcall help key-files`/)
    assert.equal((await desk.call(['help'])).stdout, stdout)
  }))

test('help key-files lists the commands for key files, and says who needs them', () =>
  atDesk(async (desk) => {
    const { code, stdout } = await desk.call(['help', 'key-files'])
    assert.equal(code, 0)
    assert.deepEqual(namesIn(stdout), FOR_KEY_FILES)
    assert.match(stdout, /^You need these commands only if/)
  }))

test('help shows the same as --help, for a command at any depth', () =>
  atDesk(async (desk) => {
    for (const line of ['service allow', 'node config show', 'service', 'ls', 'keys new']) {
      const words = line.split(' ')
      assert.deepEqual(await desk.call(['help', ...words]), await desk.call([...words, '--help']), line)
    }
    assert.match((await desk.call(['service', 'help', 'allow'])).stdout, /^Usage: rollcall service allow/)
  }))

for (const [line, meant] of [
  ['serach --help', 'search'],
  ['help serach', 'search'],
  ['service alow -h', 'allow'],
  ['help service alow', 'allow'],
])
  test(`rollcall ${line} fails, and suggests ${meant}`, () =>
    atDesk(async (desk) => {
      const { code, stdout, stderr } = await desk.call(line.split(' '))
      assert.deepEqual([code, stdout], [2, ''])
      assert.match(stderr, new RegExp(`unknown command .*\\n.*Did you mean ${meant}\\?`))
    }))
