/** People read instance, team and healthy. The words of the API remain in the names of options, and in the commands for key files. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeProgram } from '../src/index.ts'
import { allCommands, type CommandFacts } from '../src/program/describe.ts'
import { atDesk } from './command.ts'

const FOR_KEY_FILES = ['register', 'update', 'deregister', 'keys', 'developer', 'handle', 'name']
const API_WORD = /(?<![a-z])(?:entit(?:y|ies)|developers?|handles?|fqans?|(?:in)?active|tombstones?)(?![a-z])/i
const CODE_OR_OPTION = /`[^`]*`|--[a-z-]+/g

const textsOf = (command: CommandFacts): readonly string[] => [
  command.about,
  command.usage,
  ...command.examples,
  ...command.arguments.map(({ about }) => about),
  ...command.options.flatMap(({ flags, about, group = '' }) => [flags, about, group]),
]

test('the help uses the words of the API only in the commands for key files', () => {
  const found = allCommands(describeProgram())
    .filter(({ path }) => !FOR_KEY_FILES.includes(path[0]))
    .flatMap((command) =>
      textsOf(command)
        .filter((text) => API_WORD.test(text.replaceAll(CODE_OR_OPTION, '')))
        .map((text) => `${command.path.join(' ')}: ${text}`),
    )
  assert.deepEqual(found, [])
})

test('whoami shows a key file without its id as an owner, which --json keeps', () =>
  atDesk(async (desk) => {
    await desk.call(['keys', 'new'])
    const { stdout } = await desk.call(['whoami'])
    assert.match(stdout, /^key file +\S+key\.json$/m)
    assert.doesNotMatch(stdout, /developer|zns:dev:/)
    assert.match(JSON.parse((await desk.call(['whoami', '--json'])).stdout).developer_id, /^zns:dev:/)
  }))
