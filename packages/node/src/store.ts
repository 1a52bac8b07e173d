/** Selects the store adapter. The rest of the program knows only the port. */
import type { Log, Metrics, Store } from '@rollcall/core'
import { LevelStore } from '@rollcall/store-level'

/** Creates a closed store in the directory `location`. `log` receives the report of a migration. */
export const createStore = (location: string, metrics?: Metrics, _log?: Log): Store =>
  new LevelStore({ location, ...(metrics === undefined ? {} : { metrics }) })
