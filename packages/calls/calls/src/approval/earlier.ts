/** Approvals are only fingerprints. What they stand for comes from the history of this node, and from other instances. */
import { type Definition, fingerprintOfText, textsOf } from '@rollcall/access'
import type { CatalogService, Registry, ToolSet } from '@rollcall/core'
import { meaningOfTool } from '@rollcall/protocol'
import { toolsOf } from '../services/tool-id.ts'

/** Earlier versions of a service in which the approved definitions are sought. */
const VERSIONS_MAX = 10

type Earlier = ToolSet & { readonly summary?: string; readonly tags?: string }

/** Returns the versions of a service, the latest first. Its instances follow, because only they have a summary and tags. */
export const earlierOf = async ({ catalog, tools }: Registry, { id }: CatalogService): Promise<readonly Earlier[]> => {
  const entities = catalog.entities(id).toSorted((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0))
  const recent = entities.slice(0, VERSIONS_MAX)
  const versions = [id, ...recent.map((entity) => entity.id)]
    .flatMap((owner) => tools.versions(owner).map((version) => ({ owner, ...version })))
    .sort((one, other) => other.atMs - one.atMs)
  const distinct = [...new Map(versions.map((version) => [version.hash, version])).values()].slice(0, VERSIONS_MAX)
  const stored = await Promise.all(distinct.map(({ owner, hash }) => tools.read(owner, hash)))
  return [
    ...stored.filter((one) => one !== undefined),
    ...recent.map((entity) => ({ ...textsOf(entity), tools: [...toolsOf(entity).values()] })),
  ]
}

export const definitionsIn = (version: Earlier): readonly Definition[] => [
  ...(['instructions', 'summary', 'tags'] as const).flatMap((kind) => {
    const text = version[kind]
    return text ? { kind, name: '', fingerprint: fingerprintOfText(text) } : []
  }),
  ...version.tools.map((tool) => ({ kind: 'tool' as const, name: tool.name, fingerprint: meaningOfTool(tool) })),
]
