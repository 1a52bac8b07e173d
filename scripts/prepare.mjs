/**
 * Builds the package `rollcall` into dist/package when npm packs the repository, as it does to install it from a git URL.
 * npm also runs this script after each installation in a checkout. There it does nothing.
 */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'

const { npm_config_local_prefix: project = '.', npm_command: command } = process.env

// npm passes --global on to its installation in the temporary clone, which then replaces the package by a link to that clone.
const { _PACOTE_NO_PREPARE_: clone, npm_config_global: global, npm_config_install_links: copies } = process.env
if (clone && global === 'true' && copies !== 'true') {
  console.error('rollcall: npm cannot install this git URL with --global alone; add --install-links')
  process.exit(1)
}

if (resolve(project) !== process.cwd() || command === 'pack') {
  const { status } = spawnSync(process.execPath, ['scripts/bootstrap.mjs', 'scripts/pack/in-place.ts'], {
    stdio: 'inherit',
  })
  process.exitCode = status ?? 1
}
