import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot } from '../../scripts/repo.ts'
import { testClientPrograms } from './support/client-programs.ts'

testClientPrograms(readFileSync(join(repoRoot, 'docs/client.md'), 'utf8'))
