import type { Store, StoreOp } from '@rollcall/core'
import { utf8 } from '@rollcall/protocol'
import type { Rows } from './host.ts'

/** Rows of modules are in the table `meta`, so that releases without the module can open and copy the store. */
export const rowsOf = (store: Store, module: string): Rows => ({
  async *values({ reverse = false, from = '' } = {}) {
    // 0 is the character after the slash.
    for await (const [, value] of store.scan('meta', {
      gte: utf8(`${module}/${from}`),
      lt: utf8(`${module}0`),
      reverse,
    }))
      yield value
  },
  write: (changes) =>
    store.write(
      changes.map(([key, value]): StoreOp => {
        const place = { table: 'meta', key: utf8(`${module}/${key}`) } as const
        return value === undefined ? { kind: 'del', ...place } : { kind: 'put', ...place, value }
      }),
      { durable: true },
    ),
})
