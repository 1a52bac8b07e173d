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

/** Each has its step in the changelog. */
const REMOVED = /mesh\.(?:psk_file|allow_peers)$|heartbeat\.(?:sweep_interval|restart_grace)_seconds$/

describe(`the manual of ${RELEASE.version}`, () => {
  test('its commands, options and settings exist', () => {
    const paths = git('ls-tree', '--name-only', RELEASE.commit, 'README.md', 'docs/').match(/^.*\.md$/gm)
    const pages = paths.map((path) => ({ path, text: pageOf(path) }))
    assert.ok(pages.length > 30)
    const dead = [...deadCalls(pages, describeProgram()), ...deadSettings(pages, gatherFacts(readRepo(() => true)))]
    assert.equal(describeFindings(dead.filter(({ message }) => !REMOVED.test(message))), '')
  })

  // On the machine of a node, the command now has that node's token. The changelog gives this way to do without.
  testTutorial(pageOf('docs/tutorial.md').replace(/(?<=unset ROLLCALL_TOKEN_FILE\n\$ npx rollcall ls)/, " --token ''"))
  describe('the programs for the client', () => testClientPrograms(pageOf('docs/client.md')))
})
