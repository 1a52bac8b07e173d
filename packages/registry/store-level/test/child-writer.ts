/**
 * Writes to the store in the given folder until it is killed. Many concurrent callers write durable batches, mixed with
 * non-durable ones. Prints the name of each durable batch once it is acknowledged.
 */
import { LevelStore } from '../src/index.ts'
import { put } from './store-kit.ts'

const [location, prefix] = process.argv.slice(2)
const store = new LevelStore({ location: String(location) })
await store.open()

async function writeForever(caller: number): Promise<void> {
  for (let round = 0; ; round++) {
    const name = `${prefix}-${caller}-${round}`
    await store.write([put('entry', name, `value of ${name}`), put('audit', name, 'x'.repeat(300))], { durable: true })
    // Waits while the pipe is full, which happens if the parent is slow.
    await new Promise((resolve) => process.stdout.write(`${name}\n`, resolve))
    if (round % 5 === 0) void store.write([put('beat', name, 'not awaited')], { durable: false })
  }
}

await Promise.all(Array.from({ length: 20 }, (_, caller) => writeForever(caller)))
