/** Tests of scripts/rules.ts. The samples use the letter Q, which no real rule has. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findProblems, mayCite, readCitations, readRules } from '../scripts/rules.ts'

const spec = [
  '# Specification',
  '## Q. Quiet',
  '- **Q1** One thing holds.',
  '  It goes on. *Not yet built*: the rest.',
  '- **Q1a** Another holds.',
  '### Q2 A rule as a heading',
  'Its text.',
  '## Notes',
  '*not yet built* here concerns no rule.',
].join('\n')

const rules = readRules(spec)
const cite = (...titles: string[]): ReturnType<typeof readCitations> =>
  readCitations([{ path: 'a.test.ts', text: titles.map((title) => `test('${title}', () => {})`).join('\n') }])

test('rules are read from list items and headings, including the mark *not yet built*', () => {
  assert.deepEqual(rules, [
    { id: 'Q1', built: false },
    { id: 'Q1a', built: true },
    { id: 'Q2', built: true },
  ])
})

test('only ids in titles of tests, suites and subtests are citations', () => {
  const text = [
    "test('Q1: a', () => {})",
    'describe(`Q2, Q1a: b`, () => {})',
    "  await t.test('Q2 d', e)",
    '// Q1 in a comment',
    "assert.equal(a, 'Q1')",
    "test('SQ1, Q1x2 and a-Q2 are other words')",
  ].join('\n')
  const found = readCitations([{ path: 'a.test.ts', text }]).map(({ id, line }) => `${id}@${line}`)
  assert.deepEqual(found, ['Q1@1', 'Q2@2', 'Q1a@2', 'Q2@3'])
})

test('no problems are reported if every rule is cited', () => {
  assert.deepEqual(findProblems(rules, cite('Q1a: a', 'Q2: b', 'V8 is no rule')), [])
})

test('a rule without a test, an unknown id and a duplicate rule are reported', () => {
  assert.match(findProblems(rules, cite('Q1a: a')).join(), /no test cites rule Q2/)
  assert.match(findProblems(rules, cite('Q1a: a', 'Q2: b', 'Q9: c')).join(), /a\.test\.ts:3: test title cites Q9/)
  assert.match(findProblems(readRules(`${spec}\n- **Q2** again`), cite('Q1a', 'Q2')).join(), /duplicate rule Q2/)
})

test('compliance suites of the testkit can cite rules', () => {
  assert.ok(mayCite('packages/core/test/step.test.ts'))
  assert.ok(mayCite('packages/testkit/src/store-suite.ts'))
  assert.ok(!mayCite('packages/core/src/engine/step.ts'))
})
