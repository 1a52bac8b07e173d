/** Decides when a member is down. One that announced its stop is not (W1). */
import { nodeName } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { unnoticedMs } from './entities.ts'
import { closing, type Scene, type Verdict } from './finding.ts'

export const judgeNode = (scene: Scene, id: NodeId): Verdict => {
  const { vitals, ledger, clock } = scene
  const [member, latest] = [vitals.member(id), ledger.latest(id)]
  const isAway = latest !== undefined && latest.type !== 'closed'
  const describe = () => ({ name: latest?.name ?? nodeName(id, member) })
  // An operator made this node forget it. Other nodes may still list it.
  if (member === undefined)
    return latest?.type === 'node.down' ? { type: 'left', holdMs: 0, evidence: [latest.id], describe } : undefined
  const silentMs = clock.monotonicMs() - member.heardMs
  const heardMs = Math.round(clock.wallMs() - silentMs)
  const evidence = [latest?.id ?? '', member.run ?? 0]
  if (silentMs < vitals.times.suspectMs && member.isFailing) {
    if (latest?.type === 'node.down') return 'unclear'
    const failing = () => ({ name: nodeName(id, member), reason: 'store_failed' })
    // A node that has just become ready looks the same until its next status arrives.
    return {
      type: 'node.down',
      holdMs: Math.max(scene.downAfterMs, vitals.times.suspectMs),
      evidence,
      describe: failing,
    }
  }
  if (silentMs < vitals.times.suspectMs) {
    if (!isAway || member.run === undefined || heardMs <= latest.atMs) return 'unclear'
    return closing(latest, latest.type === 'left' ? 0 : scene.upAfterMs)
  }
  if (isAway || heardMs + vitals.times.thresholdMs < scene.floorMs) return 'unclear'
  if (member.isLeaving) return { type: 'left', holdMs: 0, evidence, describe }
  return {
    type: 'node.down',
    holdMs: scene.isWarm ? scene.downAfterMs - unnoticedMs(scene) : Infinity,
    evidence,
    describe: () => ({ name: nodeName(id, member), sinceMs: Math.max(0, heardMs) }),
  }
}
