import { decodeDecision } from '@rollcall/protocol'
import { StoreView } from '@rollcall/store-level'
import { currentFolder } from './migration/migrate.ts'

/**
 * Tells whether the store in `location` holds a policy of its cluster, without migrating it. Returns undefined if there is no store.
 * @throws StoreError `locked`, `corrupt`, `too_new` or `unavailable`.
 */
export const holdsPolicy = async (location: string): Promise<boolean | undefined> => {
  const view = await StoreView.open(currentFolder(location))
  if (view === undefined) return undefined
  try {
    for await (const page of view.pages('decision')) {
      const decisions = page.map(([, , value]) => decodeDecision(value))
      if (decisions.some((decision) => decision.ok && decision.value.policy !== undefined)) return true
    }
    return false
  } finally {
    await view.close()
  }
}
