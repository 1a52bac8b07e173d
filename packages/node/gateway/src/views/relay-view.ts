import type { EntityView } from '@rollcall/core'
import { safeUrl } from '@rollcall/http'

/** Returns the relayed address of the service of this instance, or of the entity itself if it has no service. */
export const sharedRelayJson = (view: EntityView | undefined): { relay_url?: string } => {
  if (view?.relayUrl === undefined) return {}
  const { id, developerHandle, record } = view
  const relayUrl = safeUrl(view.relayUrl)
  const { service } = record
  if (service === undefined) return { relay_url: relayUrl }
  const path = developerHandle === undefined ? service.id : `${developerHandle}/${service.name}`
  const byHost = `//${id.slice(-32)}.`
  return {
    relay_url: relayUrl.includes(byHost)
      ? relayUrl.replace(byHost, `//${service.id.slice(-32)}.`)
      : relayUrl.replace(id, path),
  }
}
