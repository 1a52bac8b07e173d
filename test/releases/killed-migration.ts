/** Migrates the store in the first argument. Sends itself SIGKILL before the change of a folder whose number is the second. */
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { prepareStore } from '../../packages/registry/data/src/migration/migrate.ts'

const [location = '', point] = process.argv.slice(2)
let changes = 0
for (const name of ['mkdir', 'rename', 'rm'] as const) {
  const change = files[name] as (...words: unknown[]) => Promise<unknown>
  const counted = (...words: unknown[]): Promise<unknown> => {
    if (++changes === Number(point)) process.kill(process.pid, 'SIGKILL')
    return change(...words)
  }
  Object.assign(files, { [name]: counted })
}
syncBuiltinESMExports()
await prepareStore(location, undefined)
