/** People read instance, team and healthy. Only the commands for key files use the words of the API. */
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
  ...command.options.flatMap(({ flags, about, group = '', choices }) => [flags, about, group, ...choices]),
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

for (const [path, name, olderName] of [
  ['token mint', '--team', '--handle'],
  ['service list', '--team', '--developer'],
  ['watch', '--service', '--entity'],
  ['run', '--owner-key', '--developer-key'],
  ['remove', '--not-running', '--inactive'],
])
  test(`${path} shows ${name}, and hides its older name ${olderName}`, () =>
    atDesk(async (desk) => {
      const { options } = allCommands(describeProgram()).find((command) => command.path.join(' ') === path)
      assert.deepEqual(options.find(({ names }) => names.includes(name))?.olderNames, [olderName])
      const { stdout } = await desk.call([...path.split(' '), '--help'])
      assert.deepEqual([stdout.includes(name), stdout.includes(olderName)], [true, false])
    }))

test('the older name of an option has the effect of the new one', () =>
  atDesk(async (desk) => {
    assert.match((await desk.call(['remove', '--inactive'])).stderr, /--not-running needs --older-than/)
  }))

test('whoami shows a key file without its id as an owner, which --json keeps', () =>
  atDesk(async (desk) => {
    await desk.call(['keys', 'new'])
    const { stdout } = await desk.call(['whoami'])
    assert.match(stdout, /^key file +\S+key\.json$/m)
    assert.doesNotMatch(stdout, /developer|zns:dev:/)
    assert.match(JSON.parse((await desk.call(['whoami', '--json'])).stdout).developer_id, /^zns:dev:/)
  }))
