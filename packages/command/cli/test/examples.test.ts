import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeProgram } from '../src/index.ts'
import { allCommands } from '../src/program/describe.ts'
import { EXAMPLES } from '../src/program/examples.ts'
import { atDesk } from './command.ts'

test('every example starts with its command and uses only existing options', () => {
  const program = describeProgram()
  const known = new Map(allCommands(program).map((facts) => [facts.path.join(' '), facts]))
  for (const [path, examples] of Object.entries(EXAMPLES)) {
    const options = [...(known.get(path) ?? assert.fail(`no command ${path}`)).options, ...program.options]
    const names = new Set(options.flatMap((option) => option.names))
    for (const example of examples) {
      assert.ok(`${example} `.startsWith(`rollcall ${path} `), example)
      const [own = ''] = example.split(' -- ')
      for (const option of own.match(/(?<= )--?[a-z-]+/g) ?? []) assert.ok(names.has(option), example)
    }
  }
})

test('help ends with examples', () =>
  atDesk(async (desk) => {
    const { stdout } = await desk.call(['info', '--help'])
    assert.match(stdout, /\nExamples:\n {2}rollcall info shop\/checkout\n {2}rollcall info weather --all-nodes\n/)
  }))
