import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Command } from 'commander'
import { atDesk } from '../../cli/test/command.ts'
import { profileFields, withFieldOptions } from '../src/key-files/profile-options.ts'

const fieldsOf = (...args: string[]) =>
  profileFields(withFieldOptions(new Command().exitOverride()).parse(args, { from: 'user' }).opts())

test('the options of an entity are read as people write them', () => {
  assert.deepEqual(fieldsOf('--protocol', 'MCP'), { capability_summary: { protocols: ['mcp'] } })
  assert.deepEqual(fieldsOf('--url', ' localhost:5000/a '), { entity_url: 'http://localhost:5000/a' })
  assert.deepEqual(fieldsOf('--tags', ' a b, c,', '--tags', '["d, e"]'), { tags: ['a b', 'c', 'd, e'] })
})

test('a wrong option is refused with the cause, and without a password', () =>
  atDesk(async (desk) => {
    for (const [option, value, cause] of [
      ['--url', 'http://127.0.0.1:$PORT', /a variable was not expanded/],
      ['--url', 'http://:5000', /no host/],
      ['--url', 'http://::1:5000', /brackets/],
      ['--url', 'ada:made-up-word@a.test', /http:\/\//],
      ['--check', 'http://ada:made-up/word@a.test/', /password/],
      ['--label', 'docs:https://a.test/?token=made-up', /the parameter token of labels/],
      ['--env', 'made-up', /need --stdio/],
      ['--set', 'openapi_url=http://ada:made-up-word@a.test/', /password/],
      ['--set', 'url=http://ada:made-up-word@a.test/', /unknown field/],
      ['--set', 'entity_pricing={"a":1,}', /line 1, column 7/],
      ['--drain', 'soon', /2, 2s or 500ms/],
    ] as const) {
      const { code, stderr } = await desk.call(['run', option, value])
      assert.equal(code, 2, value)
      assert.match(stderr, cause)
      assert.doesNotMatch(stderr, /made-up/)
    }
  }))
