import type { Watcher } from '../world/watch.ts'
import type { World } from '../world/world.ts'

/**
 * Verifies one invariant of the simulated cluster. A checker receives events (`Watcher`), inspects the state at intervals and
 * calls `world.fail(name, sentence)` on a violation. Checkers never modify the state.
 */
export interface Checker extends Watcher {
  /** Unique name, used in reports. */
  readonly name: string
  /** Called every simulated second. */
  second?(): void
  /** Called once per heartbeat interval, for expensive checks. */
  interval?(): void | Promise<void>
  /** Called when the fault phase ends, and again after the operator has removed a lost member. */
  faultsEnded?(): void
  /** Called once, at the end of the recovery phase. */
  settled?(): void | Promise<void>
}

/** Creates a checker for one simulated world. */
export interface CheckerKind {
  readonly name: string
  /** Invariant in one sentence, preceded by the ids of its rules. */
  readonly rule: string
  make(world: World): Checker
}
