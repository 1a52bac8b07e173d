/** Decides when a watcher is down. A planned stop counts too, because nobody observes its entries afterwards (W1). */
import { cutText, type EntityId, LIMITS } from '@rollcall/protocol'
import { isOpen } from '../ledger/event-types.ts'
import { closing, NAME_CHARS_MAX, ownership, type Scene, type Verdict } from './finding.ts'

export const judgeWatcher = (scene: Scene, id: EntityId): Verdict => {
  const { vitals, ledger, registry } = scene
  const [own, latest, entries] = [vitals.entity(id), ledger.latest(id), vitals.entriesOf(id)]
  const isPresent = own?.health.is === 'healthy'
  const beatMs = own?.beat?.timeMs ?? 0
  // An admin has taken it out of routing together with its instances, so nothing is left to observe.
  const isEnded =
    own?.health.reason === 'revoked' && entries.values().every((one) => vitals.entity(one)?.health.is === 'stopped')
  if (latest !== undefined && isOpen(latest)) {
    if (own === undefined || entries.size === 0 || isEnded) return closing(latest, 0)
    return isPresent && beatMs > (latest.lastBeatMs ?? 0) ? closing(latest, scene.upAfterMs) : 'unclear'
  }
  if (own?.beat === undefined || isPresent || entries.size === 0 || isEnded) return undefined
  if (beatMs + vitals.times.leaseMs < scene.floorMs || beatMs <= (latest?.lastBeatMs ?? 0)) return undefined
  const isReported = own.beat.status === 'inactive' || own.lostAfterMs !== undefined
  return {
    type: 'watcher.down',
    holdMs: isReported || scene.hadTimeToReturn(own) ? scene.downAfterMs : Infinity,
    evidence: [latest?.id ?? '', own.lostAfterMs ?? own.gossipedMs ?? beatMs],
    describe: () => {
      const watcher = registry.catalog.watcher(id)
      // Filters that select one of its entries must select it too.
      const records = [...entries].flatMap((entry) => vitals.entity(entry)?.record ?? [])
      const teams = new Set(
        records.flatMap(({ developerId: team }) => (team && team !== own.record.developerId ? team : [])),
      )
      const otherTeams = [...teams]
        .slice(0, LIMITS.teamsMax)
        .flatMap((team) => [team, registry.names.handleOf(team) ?? []].flat())
      return {
        name: cutText(watcher?.name ?? own.record.name, NAME_CHARS_MAX),
        ...ownership(scene, own.record.developerId, records),
        ...(otherTeams.length > 0 && { otherTeams }),
        reason: own.health.reason ?? 'stopped',
        lastBeatMs: beatMs,
        sinceMs: Math.round(watcher?.sinceMs ?? beatMs),
        total: watcher === undefined ? 0 : watcher.services - watcher.stopped,
        unobserved: watcher?.unobserved ?? 0,
      }
    },
  }
}
