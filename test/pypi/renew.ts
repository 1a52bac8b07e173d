/**
 * Pins the packages of the environments to their latest releases that fit together and have wheels.
 *
 *   npm run pins              all environments
 *   npm run pins -- NAME…     only these
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { ENVIRONMENTS, headOf, lockOf, pythonOf } from './environments.ts'
import { pypiProgram } from './install.ts'

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(ENVIRONMENTS)
const unknown = names.filter((name) => !Object.hasOwn(ENVIRONMENTS, name))
if (unknown.length > 0)
  throw new Error(`unknown environment ${unknown[0]}; expected ${Object.keys(ENVIRONMENTS).join(', ')}`)

const uv = await pypiProgram('uv', 'uv')
if ('missing' in uv) throw new Error(uv.missing)

// With `--universal`, a lock is the same on every system.
const COMPILE = 'pip compile - --quiet --universal --only-binary :all: --no-header --no-annotate --no-python-downloads'

for (const name of names) {
  const args = [...COMPILE.split(' '), '--python-version', pythonOf(name)]
  const pins = execFileSync(uv.program, args, { input: ENVIRONMENTS[name].packages.join('\n'), encoding: 'utf8' })
  writeFileSync(lockOf(name), headOf(name) + pins)
  console.log(`${name}: ${pins.trim().split('\n').length} packages`)
}
