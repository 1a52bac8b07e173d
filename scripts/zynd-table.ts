/**
 * Updates the table at the end of docs/zynd-wire.md that maps the rows of Zynd's contract to tests.
 *
 *   node --conditions=@rollcall/source scripts/zynd-table.ts
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isContractTest, judge, PAGE, readRows, readTests, withTable } from '../test/zynd/support/table.ts'
import { readRepo, repoRoot } from './repo.ts'

const [page] = readRepo((path) => path === PAGE)
if (page === undefined) throw new Error(`${PAGE} not found`)
const tests = readTests(readRepo(isContractTest))
writeFileSync(join(repoRoot, PAGE), withTable(page.text, tests))
const faults = judge(readRows(page.text), tests)
for (const fault of faults) console.error(fault)
process.exitCode = faults.length === 0 ? 0 : 1
