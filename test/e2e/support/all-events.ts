import { RollcallClient } from '@rollcall/client'

/** Yields the events of one node from its start, and from each of its restarts. */
export async function* allEvents(url, signal) {
  // A short backoff, to reconnect as soon as a restarted node is ready.
  const random = { next: () => 0.05, bytes: (length) => new Uint8Array(length) }
  const client = new RollcallClient({ registries: [url], random })
  while (!signal.aborted) {
    let gaps = 0
    // This cursor brings a gap, and then all stored events. A second gap is a restart, after which only new events would come.
    for await (const event of client.watch({ since: '0-0', signal })) {
      if (event.type !== 'gap') yield event
      else if (++gaps === 2) break
    }
  }
}
