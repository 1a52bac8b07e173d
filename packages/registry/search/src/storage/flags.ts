/** Facts about a document that filters test, as the bits of one byte. Slots without a document have none. */
import type { EntityType } from '@rollcall/protocol'
import type { SearchStatus } from '../document.ts'

export const PRESENT = 1
export const ACTIVE = 2
export const SERVICE = 4
export const DEVELOPER = 8
export const SUSPECT = 16
export const INSTANCE = 32

/** Mask of the relevant flags and their required values. */
export interface FlagTest {
  readonly mask: number
  readonly wanted: number
}

/** Test for documents of this status and type; undefined lets both pass. */
export const flagTest = (status: SearchStatus | undefined, type: EntityType | undefined): FlagTest => ({
  mask: PRESENT | (status === undefined ? 0 : ACTIVE) | (type === undefined ? 0 : SERVICE),
  wanted: PRESENT | (status === 'active' ? ACTIVE : 0) | (type === 'service' ? SERVICE : 0),
})

export const passes = (flags: number, { mask, wanted }: FlagTest): boolean => (flags & mask) === wanted
