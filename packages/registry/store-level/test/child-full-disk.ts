/**
 * Simulates a full disk: writes until a limit on the file size makes LevelDB store a part of a record and fail. Then
 * removes the limit and writes again. Prints the result of each step.
 */
import { execFileSync } from 'node:child_process'
import { StoreError } from '@rollcall/core'
import { LevelStore } from '../src/index.ts'
import { getText, put } from './store-kit.ts'

const store = new LevelStore({ location: String(process.argv[2]) })
await store.open()
await write('before', 'before', 'written before')
limitFiles('8000')
await write('while full, sync', 'rejected', 'x'.repeat(20_000))
await write('while full, again', 'rejected', 'x'.repeat(20_000))
console.log(`while full, read: ${await getText(store, 'entry', 'before')}`)
limitFiles('unlimited')
for (let index = 0; index < 19; index++) {
  await store.write([put('entry', `after-${index}`, 'written after')], { durable: true })
}
await write('after', 'after-19', 'written after')
// Does not close the store, like a killed process. The log is read at the next start.
process.kill(process.pid, 'SIGKILL')

async function write(step: string, key: string, value: string): Promise<void> {
  try {
    await store.write([put('entry', key, value)], { durable: true })
    console.log(`${step}: written`)
  } catch (error) {
    console.log(`${step}: ${error instanceof StoreError ? error.code : error}`)
  }
}

function limitFiles(sizeBytes: string): void {
  execFileSync('prlimit', ['--pid', String(process.pid), `--fsize=${sizeBytes}:unlimited`])
}
