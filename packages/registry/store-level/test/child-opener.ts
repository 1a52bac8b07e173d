/** Opens the store in the given folder. Prints `open` or the error code. */
import { StoreError } from '@rollcall/core'
import { LevelStore } from '../src/index.ts'

const store = new LevelStore({ location: String(process.argv[2]) })
try {
  await store.open()
  await store.close()
  console.log('open')
} catch (error) {
  console.log(error instanceof StoreError ? error.code : String(error))
}
