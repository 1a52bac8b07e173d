/** Follows whether services are callable. Each node begins with the present state, so a lost connection leaves no gap. */
import { brokenCall, type CallTransport } from './call-transport.ts'
import type { Patience } from './patience.ts'

export interface Callability {
  /** As the caller has named it. */
  readonly service: string
  readonly callable: boolean
  /** Why not. */
  readonly reason?: string
}

/** @throws RollcallError if a node rejects the request. */
export async function* watchCallable(
  transport: CallTransport,
  patience: Patience,
  services: readonly string[],
  signal: AbortSignal | undefined,
): AsyncGenerator<Callability> {
  const path = `/v1/callable?${new URLSearchParams({ services: services.join() })}`
  const known = new Map<string, boolean>()
  try {
    for (;;) {
      try {
        const node = await transport.node(signal)
        for await (const { value } of transport.lines(node, { path, isStream: true, signal })) {
          const event = value as unknown as Callability
          patience.onSuccess()
          if (known.get(event.service) !== event.callable) yield event
          known.set(event.service, event.callable)
        }
        throw brokenCall(node, 'the node has ended the stream')
      } catch (error) {
        await patience.outlast(error, signal)
      }
    }
  } catch (error) {
    if (signal?.aborted !== true) throw error
  }
}
