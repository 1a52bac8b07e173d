/** Finds the changes in this node's history of tools that the ledger lacks. */

import type { ToolVersion } from '@rollcall/core'
import { type EntityId, isServiceId } from '@rollcall/protocol'
import { type Description, describeEntity, instancesIn, type Scene, type Verdict } from './finding.ts'
import { describeService } from './services.ts'

/** From the third change within this time, tools count as flapping. */
const FLAPS_WITHIN_MS = 900_000
const SHARED_WITHIN_MS = 86_400_000

export const judgeTools = (scene: Scene, id: EntityId): Verdict => {
  const { registry, ledger, floorMs, clock } = scene
  const [versions, chain] = [registry.tools.versions(id), ledger.chain(id, 'tools')]
  const latest = chain.at(-1)
  // The times of a service's versions differ between nodes, so the latest event is found by its hash.
  const reported = versions.findLastIndex(
    ({ hash }, at) => hash === latest?.toolsHash && (versions[at - 1]?.atMs ?? 0) <= (latest.sinceMs ?? 0),
  )
  const afterMs = reported >= 0 && isServiceId(id) ? 0 : (latest?.sinceMs ?? 0)
  const at = versions.findIndex(({ atMs }, at) => at > Math.max(0, reported) && atMs >= floorMs && atMs > afterMs)
  const [previous, version] = [versions[at - 1], versions[at]]
  if (previous === undefined || version === undefined || version.hash === latest?.toolsHash) return undefined
  const described = describe(scene, id)
  if (described === undefined || isToldByOther(scene, id, version)) return undefined
  const tools = scene.toolNames.between(id, previous.hash, version.hash)
  const isRepeat = (chain.at(-2)?.atMs ?? 0) > clock.wallMs() - FLAPS_WITHIN_MS
  const change = { toolsHash: version.hash, previousToolsHash: previous.hash, sinceMs: Math.round(version.atMs) }
  return {
    type: 'tools.changed',
    holdMs: tools === 'reading' ? Infinity : 0,
    evidence: [version.hash, isServiceId(id) ? (latest?.id ?? previous.hash) : version.atMs],
    describe: () => ({
      ...described,
      ...change,
      ...(typeof tools === 'object' && { tools }),
      ...(isRepeat && { isRepeat }),
    }),
  }
}

/** Entities with one name that report on themselves have a history each. One event tells a change that they share. */
const isToldByOther = (scene: Scene, id: EntityId, { hash, atMs }: ToolVersion): boolean => {
  const { registry, ledger } = scene
  const service = isServiceId(id) ? undefined : registry.catalog.of(id)
  if (service === undefined) return false
  return instancesIn(scene, service.id).some(({ entityIds: [other] }) => {
    const told = other === id ? undefined : ledger.chain(other, 'tools').at(-1)
    return told?.toolsHash === hash && Math.abs((told.sinceMs ?? 0) - atMs) < SHARED_WITHIN_MS
  })
}

/** Returns undefined for an entity whose service tells the change. */
const describe = (scene: Scene, id: EntityId): Description | undefined => {
  const { vitals, registry } = scene
  if (isServiceId(id)) {
    const service = registry.catalog.get(id)
    return (
      service &&
      describeService(
        scene,
        service,
        registry.catalog.entities(id).map(({ record }) => record),
      )
    )
  }
  const entity = vitals.entity(id)
  const isOwn = entity !== undefined && entity.record.service === undefined && entity.observed === undefined
  return isOwn ? describeEntity(scene, entity.record) : undefined
}
