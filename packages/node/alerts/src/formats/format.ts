import type { Ledger } from '../ledger/ledger.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Message, Rendered } from './message.ts'

/** How one kind of receiver gets its messages. */
export interface Format {
  render(message: Message, context: RenderContext): Rendered
  /** Returns true for a URL that gets this format unless the operator chooses another. */
  recognizes?(url: URL): boolean
  /** Returns the URL for messages, if that can differ from the configured one. */
  endpointOf?(url: URL): URL
  /** Present for a receiver that keeps states. Returns the events that it must hear again, or it forgets them. */
  firingIn?(ledger: Ledger, nowMs: number): readonly AlertEvent[]
}

export interface RenderContext {
  readonly secret: string
  readonly nowMs: number
  /** Where browsers reach the dashboard: `http.dashboard_url`, or else this node. Empty if it has no public URL. */
  readonly nodeUrl: string
  readonly ledger: Ledger
  /** Applies the filters of the receiver. */
  readonly isWanted: (event: AlertEvent) => boolean
}
