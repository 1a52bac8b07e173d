/** The bridge renews a subscription whose stream has ended. The editor must see one subscription that has missed nothing. */
import { objectAt, parseMcpMessage } from '@rollcall/protocol'
import type { ToEditor } from './session.ts'

const LISTS = ['tools', 'prompts', 'resources']

/** No server says what has changed between two streams, so each acknowledgement after the first becomes a change of the lists. */
export const asOneSubscription = (toEditor: ToEditor): ToEditor => {
  let isAcknowledged = false
  return async (text) => {
    const message = parseMcpMessage(text)
    if (message?.method !== 'notifications/subscriptions/acknowledged') return toEditor(text)
    if (!isAcknowledged) {
      isAcknowledged = true
      return toEditor(text)
    }
    const granted = objectAt(message.params, 'notifications')
    const params = { _meta: message.params._meta }
    for (const list of LISTS.filter((one) => granted[`${one}ListChanged`] === true))
      await toEditor(JSON.stringify({ jsonrpc: '2.0', method: `notifications/${list}/list_changed`, params }))
  }
}
