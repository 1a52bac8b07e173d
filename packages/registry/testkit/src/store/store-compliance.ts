import { describe } from 'node:test'
import type { MakeStore } from './compliance-kit.ts'
import { lifecycleCompliance } from './compliance-lifecycle.ts'
import { modelCompliance } from './compliance-model.ts'
import { readCompliance } from './compliance-reads.ts'
import { writeCompliance } from './compliance-writes.ts'

export type { MakeStore, StoreUnderTest } from './compliance-kit.ts'

/**
 * Registers the tests that every adapter of the store port must pass, with `name` in their title. Call it in a test
 * file.
 *
 * `make` must return a new, open and empty store. Locked, corrupt and too new stores, and crashes, are tested by each
 * adapter.
 */
export function storeCompliance(name: string, make: MakeStore): void {
  describe(`${name} implements the store port`, () => {
    writeCompliance(make)
    readCompliance(make)
    lifecycleCompliance(make)
    modelCompliance(make)
  })
}
