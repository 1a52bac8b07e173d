/** Finds the changes in this node's history of tools that the ledger lacks. */
import { type EntityId, isServiceId } from '@rollcall/protocol'
import { type Description, describeEntity, type Scene, type Verdict } from './finding.ts'
import { describeService } from './services.ts'

/** From the third change within this time, tools count as flapping. */
const FLAPS_WITHIN_MS = 900_000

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
  if (described === undefined) return undefined
  const isRepeat = (chain.at(-2)?.atMs ?? 0) > clock.wallMs() - FLAPS_WITHIN_MS
  const change = { toolsHash: version.hash, previousToolsHash: previous.hash, sinceMs: Math.round(version.atMs) }
  return {
    type: 'tools.changed',
    holdMs: 0,
    evidence: [version.hash, isServiceId(id) ? (latest?.id ?? previous.hash) : version.atMs],
    describe: () => ({ ...described, ...change, ...(isRepeat && { isRepeat }) }),
  }
}

const describe = (scene: Scene, id: EntityId): Description | undefined => {
  const { vitals } = scene
  const recordOf = (entity: EntityId) => vitals.entity(entity)?.record ?? []
  if (!isServiceId(id)) return [recordOf(id)].flat().map((record) => describeEntity(scene, record))[0]
  const service = vitals.service(id)
  return service && describeService(scene, service, [...vitals.instances(id)].flatMap(recordOf))
}
