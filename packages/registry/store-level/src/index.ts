/**
 * Implements the store port of rollcall with `level` (LevelDB).
 *
 * @example
 * const store = new LevelStore({ location: '/var/lib/rollcall/store' })
 * await store.open()
 * await store.write([{ kind: 'put', table: 'entry', key, value }], { durable: true })
 * for await (const [key, value] of store.scan('entry', { limit: 100 })) console.log(key, value)
 * await store.close()
 */

export { ALL_TABLES, type AnyTable } from './keys.ts'
export * from './level-store.ts'
export * from './raw-store.ts'
export { copyStore } from './store-files.ts'
export { FORMAT_KEY, STORE_FORMAT } from './store-format.ts'
