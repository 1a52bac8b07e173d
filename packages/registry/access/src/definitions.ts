/** What an instance tells a model, in the pieces that an admin approves. */

import type { EntityView } from '@rollcall/core'
import { meaningOfTool, toolsIn } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { fingerprintOfText } from './permit.ts'
import type { Snapshot } from './snapshot.ts'

export type TextKind = 'summary' | 'tags' | 'instructions'

/** A search under approval needs those of all tools that it passes over, so they outlast the parsed lists. */
const TOOLS_MAX = 200_000
const byList = new LruMap<string, ReadonlyMap<string, string>>(TOOLS_MAX, { sizeOf: ({ size }) => size })

/** Returns the fingerprint of each tool, by its name. */
export const fingerprintsOf = ({ record }: EntityView): ReadonlyMap<string, string> => {
  const { tools } = record.profile
  if (tools === undefined) return new Map()
  return byList.getOrCompute(tools.hash, () => new Map(toolsIn(tools).map((tool) => [tool.name, meaningOfTool(tool)])))
}

/** Only such an instance has definitions. An agent that has nothing but a summary needs no approval. */
export const hasDefinitions = ({ record: { profile } }: EntityView): boolean =>
  (profile.tools ?? profile.callable) !== undefined

/** The summary is often the whole instructions. Equal texts wait as one, under the first of their kinds. */
export const textsOf = ({ record: { profile } }: EntityView): Readonly<Record<TextKind, string>> => ({
  instructions: profile.instructions ?? '',
  summary: profile.summary,
  tags: profile.tags.toSorted().join(', '),
})

export interface Definition {
  readonly kind: 'tool' | TextKind
  /** Of a tool. */
  readonly name: string
  readonly fingerprint: string
}

const ofRecord = new WeakMap<EntityView['record'], readonly Definition[]>()

export const definitionsOf = (entity: EntityView): readonly Definition[] => {
  const definitions = ofRecord.get(entity.record) ?? [
    ...(Object.entries(textsOf(entity)) as [TextKind, string][]).flatMap(([kind, text]) =>
      text === '' ? [] : { kind, name: '', fingerprint: fingerprintOfText(text) },
    ),
    ...Array.from(fingerprintsOf(entity), ([name, fingerprint]) => ({ kind: 'tool' as const, name, fingerprint })),
  ]
  ofRecord.set(entity.record, definitions)
  return hasDefinitions(entity) ? definitions : []
}

/** A watcher at which no member of the team has logged in registers no tools, so those of the instance that ran last stand in. */
export const fingerprintAt = ({ catalog }: Snapshot, entity: EntityView, tool: string): string | undefined => {
  const own = fingerprintsOf(entity)
  const service = own.size === 0 && entity.record.profile.callable?.login ? catalog.of(entity.id) : undefined
  if (service === undefined) return own.get(tool)
  const [last] = catalog
    .entities(service.id)
    .filter((one) => fingerprintsOf(one).has(tool))
    .sort((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0))
  return last && fingerprintsOf(last).get(tool)
}
