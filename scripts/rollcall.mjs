#!/usr/bin/env node
/** The command of the repository as a package: that of the checkout, or the bundle in an installation from a git URL. */
import { existsSync } from 'node:fs'

const command = ['../packages/command/cli/bin/rollcall.js', '../dist/package/bin/rollcall.js']
  .map((path) => new URL(path, import.meta.url))
  .find(existsSync)

if (command === undefined) {
  console.error('rollcall: the package was not built; install it again without --ignore-scripts')
  process.exitCode = 1
} else await import(command.href)
