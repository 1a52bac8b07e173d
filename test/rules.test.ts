/** Tests of scripts/rules.ts. The samples use the letter J, which no real rule has. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findProblems, mayCite, readCitations, readRules } from '../scripts/rules.ts'

const spec = [
  '# Specification',
  '## J. Just samples',
  '- **J1** One thing holds.',
  '  It goes on. *Not yet built*: the rest.',
  '- **J1a** Another holds.',
  '### J2 A rule as a heading',
  'Its text.',
  '## Notes',
  '*not yet built* here concerns no rule.',
].join('\n')

const rules = readRules(spec)
const cite = (...titles: string[]): ReturnType<typeof readCitations> =>
  readCitations([{ path: 'a.test.ts', text: titles.map((title) => `test('${title}', () => {})`).join('\n') }])

test('rules are read from list items and headings, including the mark *not yet built*', () => {
  assert.deepEqual(rules, [
    { id: 'J1', built: false },
    { id: 'J1a', built: true },
    { id: 'J2', built: true },
  ])
})

test('only ids in titles of tests, suites and subtests are citations', () => {
  const text = [
    "test('J1: a', () => {})",
    'describe(`J2, J1a: b`, () => {})',
    "  await t.test('J2 d', e)",
    '// J1 in a comment',
    "assert.equal(a, 'J1')",
    "test('SJ1, J1x2 and a-J2 are other words')",
  ].join('\n')
  const found = readCitations([{ path: 'a.test.ts', text }]).map(({ id, line }) => `${id}@${line}`)
  assert.deepEqual(found, ['J1@1', 'J2@2', 'J1a@2', 'J2@3'])
})

test('no problems are reported if every rule is cited', () => {
  assert.deepEqual(findProblems(rules, cite('J1a: a', 'J2: b', 'V8 is no rule')), [])
})

test('a rule without a test, an unknown id and a duplicate rule are reported', () => {
  assert.match(findProblems(rules, cite('J1a: a')).join(), /no test cites rule J2/)
  assert.match(findProblems(rules, cite('J1a: a', 'J2: b', 'J9: c')).join(), /a\.test\.ts:3: test title cites J9/)
  assert.match(findProblems(readRules(`${spec}\n- **J2** again`), cite('J1a', 'J2')).join(), /duplicate rule J2/)
})

test('compliance suites of the testkit can cite rules', () => {
  assert.ok(mayCite('packages/registry/core/test/step.test.ts'))
  assert.ok(mayCite('packages/registry/testkit/src/store-suite.ts'))
  assert.ok(!mayCite('packages/registry/core/src/step.ts'))
})
