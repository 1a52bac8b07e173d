/** Selects the store adapter. The rest of the program knows only the port. */
import type { Log, Metrics, Store } from '@rollcall/core'
import { LevelStore, type LevelStoreInit } from '@rollcall/store-level'
import { prepareStore } from './migration/migrate.ts'

/** Creates a closed store in the directory `location`. `open` migrates earlier formats and reports that to `log`. */
export const createStore = (location: string, metrics?: Metrics, log?: Log): Store =>
  new MigratingStore({ location, ...(metrics === undefined ? {} : { metrics }) }, log)

class MigratingStore extends LevelStore {
  readonly #prepare: () => Promise<void>
  #isPrepared = false

  constructor(init: LevelStoreInit, log: Log | undefined) {
    super(init)
    this.#prepare = () => prepareStore(init.location, log)
  }

  override async open(): Promise<void> {
    if (!this.#isPrepared) await this.#prepare()
    await super.open()
    this.#isPrepared = true
  }
}
