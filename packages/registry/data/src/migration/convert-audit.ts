/** Copies the audit chain of store format 1 byte for byte. */
import { type AuditLink, readLinkRow } from '@rollcall/core'
import { encode, utf8 } from '@rollcall/protocol'
import type { RawRow, StoreView } from '@rollcall/store-level'

export const ANCHOR_KEY = 'audit_anchor'

/**
 * The release of format 2 cannot read these links. If it ran on the store, it began a second chain over the oldest of
 * them. The chain with the last link then continues, and `onOverwritten` receives the number of links of the other.
 */
export async function* auditRows(
  view: StoreView,
  onOverwritten: (links: number) => void,
): AsyncGenerator<readonly RawRow[]> {
  const firstOld = await firstLink(view, ({ fact }) => fact.stamp !== undefined)
  const first = await firstLink(view, () => true)
  const isOverwritten = first !== undefined && first.fact.stamp === undefined
  const startsAt = isOverwritten ? (firstOld?.number ?? 0) : 0
  let skipped = 0
  for await (const page of view.pages('audit')) {
    const kept = page.filter(([, key]) => Buffer.from(key).readBigUInt64BE() >= startsAt)
    skipped += page.length - kept.length
    yield kept
  }
  if (skipped > 0) onOverwritten(skipped)
  const start = isOverwritten ? (firstOld ?? first) : undefined
  const anchor = start ? encode([start.number - 1, start.previous]) : await view.get('meta', utf8(ANCHOR_KEY))
  if (anchor !== undefined) yield [['meta', utf8(ANCHOR_KEY), anchor]]
}

const firstLink = async (view: StoreView, matches: (link: AuditLink) => boolean): Promise<AuditLink | undefined> => {
  for await (const page of view.pages('audit')) {
    for (const [, , value] of page) {
      const link = readLinkRow(value)
      if (link.ok && matches(link.value)) return link.value
    }
  }
  return undefined
}
