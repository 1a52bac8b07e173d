/** A program that follows the manual of the latest release keeps working. This runs its examples with this checkout. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, test } from 'node:test'
import { describeProgram } from '@rollcall/cli'
import { readRepo, repoRoot } from '../../scripts/repo.ts'
import { testClientPrograms } from '../e2e/support/client-programs.ts'
import { testTutorial } from '../e2e/support/tutorial.ts'
import { deadCalls } from '../tidy/commands.ts'
import { deadSettings, gatherFacts } from '../tidy/documents.ts'
import { describeFindings } from '../tidy/finding.ts'
import { RELEASE } from './release.ts'

const git = (...args) => execFileSync('git', args, { cwd: repoRoot, encoding: 'utf8' })
const pageOf = (path) => git('show', `${RELEASE.commit}:${path}`)

describe(`the manual of ${RELEASE.version}`, () => {
  test('its commands, options and settings exist', () => {
    const paths = git('ls-tree', '--name-only', RELEASE.commit, 'README.md', 'docs/').match(/^.*\.md$/gm)
    const pages = paths.map((path) => ({ path, text: pageOf(path) }))
    assert.ok(pages.length > 30)
    const dead = [...deadCalls(pages, describeProgram()), ...deadSettings(pages, gatherFacts(readRepo(() => true)))]
    assert.equal(describeFindings(dead), '')
  })

  testTutorial(pageOf('docs/tutorial.md'))
  describe('the programs for the client', () => testClientPrograms(pageOf('docs/client.md')))
})
