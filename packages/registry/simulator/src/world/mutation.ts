import type { Mesh, Store } from '@rollcall/core'
import type { Verifier } from '@rollcall/protocol'
import type { RuntimeInside, RuntimeSettings } from '@rollcall/runtime'
import type { PlanOptions } from '../plan.ts'
import type { SimNode } from './sim-node.ts'

/**
 * Bug injected from outside to test a checker: a wrapped port, a changed setting or a replaced method. Production code has no
 * hooks for it.
 */
export interface Mutation {
  readonly name: string
  /** Description of the bug in one sentence. */
  readonly breaks: string
  /** Name of the checker that must detect it. */
  readonly caughtBy: string
  /** Seed that detects it. */
  readonly seed: string
  readonly plan?: PlanOptions
  readonly settings?: (settings: RuntimeSettings, node: SimNode) => RuntimeSettings
  readonly store?: (store: Store, node: SimNode) => Store
  readonly mesh?: (mesh: Mesh, node: SimNode) => Mesh
  readonly verifier?: (verifier: Verifier, node: SimNode) => Verifier
  /** Called before the runtime starts. */
  readonly inside?: (inside: RuntimeInside, node: SimNode) => void
}
