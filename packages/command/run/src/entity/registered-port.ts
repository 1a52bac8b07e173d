/** Finds what to check for an instance whose URL is only in its record, as after `rollcall register`. */
import { pause, type RollcallClient, RollcallError, systemClock } from '@rollcall/client'
import { type EntityId, parseHttpUrl } from '@rollcall/protocol'

/** `rollcall update` can change the URL while the instance runs. */
const AGAIN_MS = 60_000
const RETRY_MS = 1_000

/**
 * Calls `onCheck` with a value for `--check`, and again after each change, until the signal aborts. Only the port is checked,
 * because the owner's headers must not go to an address that a node has named.
 */
export const followRegisteredPort = async (
  client: RollcallClient,
  id: EntityId,
  listener: { onCheck(check: string): void; onRetry(error: RollcallError, retryInMs: number): void },
  signal: AbortSignal,
): Promise<void> => {
  let last: string | undefined
  while (!signal.aborted) {
    let check = last
    try {
      check = portOf((await client.get(id, { consistency: 'local', signal })).entity_url)
    } catch (error) {
      if (signal.aborted) return
      if (!(error instanceof RollcallError)) throw error
      // The registration reports any other refusal.
      if (!error.retryable) check ??= 'none'
      else if (last === undefined) listener.onRetry(error, RETRY_MS)
    }
    if (check !== undefined && check !== last) listener.onCheck(check)
    last = check
    await pause(systemClock, last === undefined ? RETRY_MS : AGAIN_MS, signal)
  }
}

const portOf = (text = ''): string => {
  const url = parseHttpUrl(text, { ofEntity: true })
  return url.ok ? `tcp://${new URL(url.value.origin).hostname}:${url.value.port}` : 'none'
}
