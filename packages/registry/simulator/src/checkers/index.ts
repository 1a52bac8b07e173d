import { auditChain } from './audit-chain.ts'
import { boundedQueues } from './bounded-queues.ts'
import type { CheckerKind } from './checker.ts'
import { closedByPolicy } from './closed-by-policy.ts'
import { clusterMembership } from './cluster-membership.ts'
import { convergence } from './convergence.ts'
import { derivedState } from './derived-state.ts'
import { detectionTime } from './detection-time.ts'
import { endedChildren } from './ended-children.ts'
import { filterCompleteness } from './filter-completeness.ts'
import { finalStatus } from './final-status.ts'
import { harmlessSuspicion } from './harmless-suspicion.ts'
import { lastingRules } from './lasting-rules.ts'
import { noFalseActive } from './no-false-active.ts'
import { noFalseInactive } from './no-false-inactive.ts'
import { noInternalError } from './no-internal-error.ts'
import { noLostWrites } from './no-lost-writes.ts'
import { noResurrection } from './no-resurrection.ts'
import { oneBeatPerPeriod } from './one-beat-per-period.ts'
import { oneOutcome } from './one-outcome.ts'
import { persistThenPublish } from './persist-then-publish.ts'
import { searchConsistency } from './search-consistency.ts'
import { signedEntries } from './signed-entries.ts'
import { trueHealth } from './true-health.ts'
import { trueReadiness } from './true-readiness.ts'

/** All invariants that the simulator checks. */
export const CHECKERS: readonly CheckerKind[] = [
  convergence,
  noResurrection,
  noLostWrites,
  lastingRules,
  closedByPolicy,
  endedChildren,
  trueHealth,
  trueReadiness,
  signedEntries,
  clusterMembership,
  noFalseInactive,
  noFalseActive,
  harmlessSuspicion,
  oneBeatPerPeriod,
  finalStatus,
  detectionTime,
  persistThenPublish,
  searchConsistency,
  filterCompleteness,
  boundedQueues,
  derivedState,
  auditChain,
  oneOutcome,
  noInternalError,
]
