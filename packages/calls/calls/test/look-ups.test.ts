import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

/** The catalog knows no rules, so it also follows a name that was bound to another service. These files may ask it, and why. */
const ASKS_CATALOG = {
  'api/approvals.ts': 'an admin names what to approve',
  'api/owners.ts': 'only the team of the service that is found may go on',
  'api/review.ts': 'it filters a list',
  'approval/approvals.ts': 'the name comes from a rule',
  'approval/disabled-copies.ts': 'the name comes from a rule',
  'mcp/agent-tools.ts': 'it shows a record, and sends nothing',
  'relay/routing/locator.ts': 'it finds the instances, and asks lookUpService too',
  'services/tool-id.ts': 'it writes ids and advice',
  'tools/find.ts': 'it filters a list, whose ids have the own name of the service',
}

test('a name that a request goes to is looked up with lookUpService or lookUpTool', () => {
  const cwd = join(import.meta.dirname, '../src')
  const asking = globSync('**/*.ts', { cwd }).filter((path) =>
    /catalog\s*\.(?:find|resolve)\(/.test(readFileSync(join(cwd, path), 'utf8')),
  )
  assert.deepEqual(asking.map((path) => path.replaceAll('\\', '/')).sort(), Object.keys(ASKS_CATALOG))
})
