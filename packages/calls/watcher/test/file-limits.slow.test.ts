/** The limits of a watcher's file. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { UsageError } from '../src/input.ts'
import { FileSource } from '../src/sources/file.ts'
import { parseServices } from '../src/sources/services-file.ts'
import { inFolder } from './folder.ts'
import { EXCESSIVE, ORDINARY } from './large-files.ts'

const parse = (text: string) => parseServices(text, 'f.yaml', {})

for (const [what, { text, refusal }] of Object.entries(EXCESSIVE))
  test(`a file is refused with its line: ${what}`, () =>
    assert.throws(
      () => parse(text()),
      (error) => error instanceof UsageError && refusal.test(error.message.replace(/^f\.yaml:(\d+):\d+/, '$1')),
    ))

test('a file beyond a limit changes nothing in a running watcher, and the next one applies', () =>
  inFolder(async (at) => {
    const path = at('services.yaml')
    writeFileSync(path, 'services: { a: http://a }\n')
    const end = new AbortController()
    const seen: string[] = []
    const next = ['an anchor in itself', 'ten levels of aliases'].map((what) => EXCESSIVE[what]?.text())
    next.push('services: { a: http://a, b: http://b }\n')
    const note = (what: string): void => {
      seen.push(what)
      const text = next.shift()
      if (text === undefined) end.abort()
      else writeFileSync(path, text)
    }
    await new FileSource(path, {}).follow(
      {
        want: (services) => note(services.map(({ name }) => name).join('')),
        warn: (problem) => note(problem.replace(/^.*yaml:(\d+):.*; nothing was changed$/, 'line $1')),
      },
      end.signal,
      async () => undefined,
    )
    assert.deepEqual(seen, ['a', 'line 4', 'line 9', 'ab'])
  }))

test('files of many services load, with anchors and with imported tools', () => {
  assert.equal(parse(ORDINARY['anchors and shared tools'](10_000)).at(-1)?.tools?.length, 10)
  assert.equal(parse(ORDINARY['ten imported tools each'](1_000)).at(-1)?.tools?.length, 10)
})

test('a number keeps its type in tools and its text elsewhere, wherever its anchor stands', () => {
  const [{ tools, fields } = assert.fail()] = parse(`
x-values: &values [1.10, 2, True]
services:
  tools: { url: "http://a", tags: *values, tools: [{ name: t, inputSchema: { enum: *values, 1.0: ~ } }] }
`)
  assert.deepEqual(tools, [{ name: 't', inputSchema: { enum: [1.1, 2, true], '1.0': null } }])
  assert.deepEqual(fields.tags, ['1.10', '2', 'True'])
})

test('closing brackets at the start of a line, unknown tags and control characters are accepted', () => {
  const text =
    'services: !all\n  a: {\n    url: !env "http://a",\n    tools: [{ name: t, description: a\x1b\x99b }]\n  }\n'
  assert.deepEqual(parse(text)[0]?.tools, [{ name: 't', description: 'a\x1b\x99b' }])
})

test('a default that does not suit a service causes no warning, but its own member does', () => {
  const services = parse(`
defaults: { interval: 5s, refresh: 1m, headers: { A: b } }
services:
  a: { transport: stdio }
  b: { transport: stdio, interval: 5s }
`)
  assert.deepEqual(
    services.map(({ warnings }) => warnings),
    [[], ['interval has no effect: nothing is checked']],
  )
})
