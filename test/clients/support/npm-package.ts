import { execFile } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'

const INSTALL_MS = 240_000
const RUN_MS = 20_000

interface NpmPackage {
  /** The folder `node_modules` that has the package. */
  readonly modules: string
  /** Imports a module of the package. */
  readonly load: (module: string) => Promise<unknown>
  /** Runs a program that imports the package. Returns its output. */
  readonly run: (program: string) => Promise<string>
}

/** Installs a client from npm in a folder that later runs use again, or returns the reason why it is missing. */
export const npmPackage = async (spec: string): Promise<NpmPackage | { readonly missing: string }> => {
  const folder = join(repoRoot, 'node_modules/.cache', spec.replaceAll('/', '-'))
  const complete = join(folder, 'complete')
  if (!existsSync(complete)) {
    const signal = AbortSignal.timeout(INSTALL_MS)
    try {
      // Two test files can ask for one package at the same time.
      const draft = `${folder}.${process.pid}`
      await mkdir(draft, { recursive: true })
      await writeFile(join(draft, 'package.json'), '{"private":true}')
      await promisify(execFile)('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', spec], {
        cwd: draft,
        signal,
      })
      await writeFile(join(draft, 'complete'), '')
      if (!existsSync(complete)) rmSync(folder, { recursive: true, force: true })
      await rename(draft, folder).catch(() => rm(draft, { recursive: true }))
    } catch (error) {
      const why = signal.aborted ? `not within ${INSTALL_MS / 1_000} s` : String(error).split('\n')[0]
      return { missing: `${spec} is not installed: ${why}` }
    }
  }
  const { resolve } = createRequire(join(folder, 'package.json'))
  return {
    modules: join(folder, 'node_modules'),
    load: (module) => import(pathToFileURL(resolve(module)).href),
    run: async (program) => {
      const args = ['--input-type=module', '--eval', program]
      return (await promisify(execFile)(process.execPath, args, { cwd: folder, timeout: RUN_MS })).stdout
    },
  }
}
