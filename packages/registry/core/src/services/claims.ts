/** The order of claims to a name (O6). */
import { compareText, type EntityRecord, type ServiceRecord } from '@rollcall/protocol'

export type Claimant = ServiceRecord | EntityRecord

const claimMs = (one: Claimant): number => (one.kind === 'service' ? one.registeredAtMs : one.nameClaimMs)

export const compareClaims = (a: Claimant, b: Claimant): number => claimMs(a) - claimMs(b) || compareText(a.id, b.id)

export const earliest = <T extends Claimant>(claimants: readonly T[]): T | undefined =>
  claimants.reduce<T | undefined>((first, one) => (first && compareClaims(first, one) < 0 ? first : one), undefined)
