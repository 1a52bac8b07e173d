/** Decides when the problem of a missing member, or of its store, is an alert. One that announced its stop gets more time (W1). */
import { nodeName } from '@rollcall/core'
import type { NodeId, Problem } from '@rollcall/protocol'
import { unnoticedMs } from './entities.ts'
import { closing, describeEnd, type Scene, type Verdict } from './finding.ts'

/** Time for a node that was stopped as planned to return, which is enough to restart its machine. */
const PLANNED_STOP_MS = 900_000

/** @param problem why the node counts as down, if it does. */
export const judgeNode = (scene: Scene, id: NodeId, problem: Problem | undefined): Verdict => {
  const { vitals, ledger, clock } = scene
  const member = vitals.member(id)
  const latest = ledger.latest(id)
  const isDown = latest?.type === 'node.down'
  // An operator made this node forget it. Other nodes may still list it.
  if (member === undefined)
    return isDown ? { type: 'left', holdMs: 0, evidence: [latest.id], describe: () => describeEnd(latest) } : undefined
  const name = nodeName(id, member)
  const heardMs = Math.round(clock.wallMs() - (clock.monotonicMs() - member.heardMs))
  const evidence = [latest?.id ?? '', member.run ?? 0]
  if (problem === undefined) {
    if (latest === undefined || latest.type === 'closed' || member.run === undefined || heardMs <= latest.atMs)
      return 'unclear'
    return closing(latest, isDown ? scene.upAfterMs : 0)
  }
  if (isDown) return 'unclear'
  const down = (holdMs: number, reason?: string): Verdict => ({
    type: 'node.down',
    holdMs,
    evidence,
    describe: () => ({
      name,
      sinceMs: problem.sinceMs,
      remedy: `What to do: ${problem.remedy}.`,
      ...(reason && { reason }),
    }),
  })
  // A node that has just become ready looks the same until its next status arrives.
  if (problem.kind === 'store_failing') return down(Math.max(scene.downAfterMs, vitals.times.suspectMs), 'store_failed')
  if (heardMs + vitals.times.thresholdMs < scene.floorMs) return 'unclear'
  if (latest?.type === 'left') {
    // With `ends`, an operator has given the node up.
    const isOverdue = latest.ends === undefined && clock.wallMs() - latest.atMs >= PLANNED_STOP_MS
    return isOverdue && scene.isWarm ? down(0, 'not_returned') : 'unclear'
  }
  if (member.isLeaving) return { type: 'left', holdMs: 0, evidence, describe: () => ({ name }) }
  return down(scene.isWarm ? scene.downAfterMs - unnoticedMs(scene) : Infinity)
}
