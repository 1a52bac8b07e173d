/** Selects one version of each server in the pages of an MCP registry. */
import type { Draft, Release } from './found.ts'

/** Skips all but the latest version, which may be on another page. */
export const keepLatest = (drafts: readonly Draft[]): void => {
  const latest = new Map<string, readonly [Draft, Release]>()
  for (const draft of drafts) {
    const { release, skipped } = draft
    if (release === undefined || skipped !== undefined) continue
    const rival = latest.get(release.name)
    const [kept, older] =
      rival === undefined || compare(release, rival[1]) > 0
        ? [[draft, release] as const, rival]
        : [rival, [draft, release] as const]
    latest.set(release.name, kept)
    if (older !== undefined) older[0].skipped = `${older[1].version} is not its latest version`
  }
  for (const [draft, { isLatest }] of latest.values())
    if (isLatest === false) draft.notes.push('has a later version, which is deleted or on another page')
}

const SEMANTIC = /^v?(\d+\.\d+\.\d+)(?:-([\w.-]+))?(?:\+[\w.-]+)?$/
const byNumbers = new Intl.Collator('en', { numeric: true }).compare

/** Orders by the mark of the registry, then as the registry does: by semantic version, and last by time. */
const compare = (a: Release, b: Release): number => {
  const [, numbersOfA = '', previewOfA] = SEMANTIC.exec(a.version) ?? []
  const [, numbersOfB = '', previewOfB] = SEMANTIC.exec(b.version) ?? []
  return (
    Number(a.isLatest === true) - Number(b.isLatest === true) ||
    byNumbers(numbersOfA, numbersOfB) ||
    Number(previewOfA === undefined) - Number(previewOfB === undefined) ||
    byNumbers(previewOfA ?? '', previewOfB ?? '') ||
    Date.parse(a.publishedAt) - Date.parse(b.publishedAt) ||
    byNumbers(a.version, b.version)
  )
}
