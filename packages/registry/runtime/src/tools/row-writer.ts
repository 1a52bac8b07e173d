/** Writes the rows of the table `tools` behind the steps of the engine. */
import type { Log, Store, StoreOp } from '@rollcall/core'
import { fromUtf8, utf8 } from '@rollcall/protocol'
import { WriteBehind } from '@rollcall/utils'

export class RowWriter extends WriteBehind<Uint8Array> {
  readonly #store: Store

  constructor({ store, log }: { readonly store: Store; readonly log: Log }) {
    super({
      write: (changes) => store.write(changes.map(opOf), { durable: false }),
      onFailure: (error) => log.warn('cannot store the history of tools; retrying', { error }),
    })
    this.#store = store
  }

  async read(key: string): Promise<string | undefined> {
    const value = this.waiting.has(key) ? this.waiting.get(key) : await this.#store.get('tools', utf8(key))
    return value && fromUtf8(value)
  }
}

const opOf = ([text, value]: readonly [string, Uint8Array | undefined]): StoreOp => {
  const row = { table: 'tools', key: utf8(text) } as const
  return value === undefined ? { kind: 'del', ...row } : { kind: 'put', ...row, value }
}
