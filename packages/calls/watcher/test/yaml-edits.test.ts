import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { dump, load } from 'js-yaml'
import { BoundedYaml } from '../src/sources/bounded-yaml.ts'
import { EditedYaml } from '../src/sources/yaml-edits.ts'

/** Ways to write the services. The last one is called `b`, or is the last of a list. */
const SERVICES = [
  'services:\n  - name: a\n  - name: b # one\n    url: x',
  'services:\n- name: b\n  tools:\n  version: ~ # one',
  'services: # one\n\n    -   name: b\n        summary: |\n          text\n\n          # heading',
  'services:\n  - name: b\n    summary: |+\n      text\n\n',
  'services: &all\n  - &b\n    name: b\n    labels:\n      a: b\n    # one',
  'services:\n  a: http://a\n  b:\n    tags:\n    - x',
  'services:\n  b: { url: x, tools: null } # one',
  'services:\n  b: {\n    url: x, # one\n  }',
  'services:\n  b: {}',
  'services: [{ name: a }, { name: b }] # one',
  'services: [\n  { name: b, "tools": ~ }, # one\n]',
  'services:\n  { b: { url: "x" } }',
  'services: { b: {} }',
  'services: [] # one',
  'services: {}',
  'services: [ # one\n]',
]
const BEFORE = ['', '# two\n---\n', 'x-a: [1]\n\n']
const AFTER = ['\n', '', '\n\n# three\ndefaults:\n  interval: 5s\n', '\nx-b: 1', '\n  # three\n\n']
const FILES = [
  ...SERVICES.flatMap((services) => BEFORE.flatMap((before) => AFTER.map((after) => before + services + after))),
  '{ "services": [] }',
  '{ "services": { "b": {} } }',
  '{\n  "services": [\n    { "name": "b" }\n  ]\n}\n',
]

const texts = fc.oneof(
  fc.string({ unit: 'grapheme' }),
  fc.constantFrom('<<', '1.10', 'yes', '~', 'a: b', ' # c', 'one\ntwo\n', 'one\n\n\n', '\n# x', 'a\u2028b', '\x1b', ''),
)

test('an edit adds what was asked for, and keeps all else, in any layout', async () => {
  for (const file of FILES)
    await fc.assert(
      fc.property(texts, texts, (first, second) => {
        const expected = load(file)
        const isList = Array.isArray(expected.services)
        const last = isList ? expected.services.length - 1 : 'b'
        const members = { tools: [{ name: 't', description: first }], version: second }
        const added = { name: 'new', labels: { [`k${first}`]: second }, summary: first }
        const edited = new EditedYaml(file, new BoundedYaml(file))
        if (expected.services[last] !== undefined) {
          edited.complete(['services', last], members)
          Object.assign(expected.services[last], members)
        }
        const keys = isList ? [last + 1, last + 2] : ['c', 'd']
        edited.append(
          ['services'],
          keys.map((key) => ({ ...(!isList && { key }), value: added, comment: ' four' })),
        )
        for (const key of keys) expected.services[key] = added
        const text = String(edited)
        assert.deepEqual(load(text), expected, text)
        assert.deepEqual(text.match(/# (?:one|two|three)$/gm), file.match(/# (?:one|two|three)$/gm), text)
        for (const key of keys)
          assert.match(new EditedYaml(text, new BoundedYaml(text)).lineAt(['services', key, 'name']), / # four$/, text)
      }),
      { seed: 1, numRuns: 10 },
    )
})

test('new services stand before the comments of what follows, in the style of the file', () => {
  const file = `services:\n${dump([{ name: 'a' }])}\n# All of them\ndefaults: {}\n`
  const edited = new EditedYaml(file, new BoundedYaml(file))
  edited.append(['services'], [{ value: { name: 'b', version: '1.10' } }])
  assert.equal(String(edited), 'services:\n- name: a\n- name: b\n  version: "1.10"\n\n# All of them\ndefaults: {}\n')
})

test('an alias has no place of its own to add to', () => {
  const yaml = new BoundedYaml('x-a: &a { url: x }\nservices:\n  a: *a\n  b: { <<: *a }\n  c: http://c\n')
  assert.deepEqual(
    ['a', 'b', 'c'].map((key) => yaml.spanOf(['services', key]) !== undefined),
    [false, true, false],
  )
})
