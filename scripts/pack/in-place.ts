/** Stages the package `rollcall` in dist/package, to which the package.json of the repository points. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot } from '../repo.ts'
import { stageProgram } from './program.ts'

const target = join(repoRoot, 'dist/package')
rmSync(target, { recursive: true, force: true })
mkdirSync(target, { recursive: true })
await stageProgram(target)
