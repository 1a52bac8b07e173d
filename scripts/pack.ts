/**
 * Packs the published packages `rollcall` and `@rollcall/client` from the built workspaces, and prints the tarball paths.
 *
 *   npm run pack                 into dist/
 *   npm run pack -- FOLDER
 */
import { execSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { stageLibrary } from './pack/library.ts'
import { stageProgram } from './pack/program.ts'
import { stageReadme } from './pack/readme.ts'
import { folderOfPackage, repoRoot } from './repo.ts'

const products = [
  { workspace: 'cli', stage: stageProgram },
  { workspace: 'client', stage: stageLibrary },
] as const

const destination = resolve(process.argv[2] ?? join(repoRoot, 'dist'))
mkdirSync(destination, { recursive: true })

for (const { workspace, stage } of products) {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-pack-'))
  try {
    await stage(folder)
    copyFileSync(join(repoRoot, 'LICENSE'), join(folder, 'LICENSE'))
    stageReadme(folderOfPackage(workspace), folder)
    // On Windows, npm needs a shell, which would split a path with spaces.
    const env = { ...process.env, npm_config_pack_destination: destination }
    const name = execSync('npm pack --silent', { cwd: folder, encoding: 'utf8', env })
    console.log(join(destination, name.trim()))
  } finally {
    rmSync(folder, { recursive: true })
  }
}
