/**
 * Builds the package `rollcall` into dist/package when npm packs the repository, as it does to install it from a git URL.
 * npm also runs this script after each installation in a checkout. There it does nothing.
 */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'

const { npm_config_local_prefix: project = '.', npm_command: command } = process.env

if (resolve(project) !== process.cwd() || command === 'pack') {
  const { status } = spawnSync(process.execPath, ['scripts/bootstrap.mjs', 'scripts/pack/in-place.ts'], {
    stdio: 'inherit',
  })
  process.exitCode = status ?? 1
}
