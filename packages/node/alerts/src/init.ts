import type { Host } from '@rollcall/module'
import type { Label } from '@rollcall/protocol'
import type { FormatName } from './formats/formats.ts'
import type { Rendered } from './formats/message.ts'
import type { METRICS } from './metrics.ts'
import type { ALERT_SETTINGS } from './settings.ts'

export type AlertsHost = Host<typeof ALERT_SETTINGS, typeof METRICS>

export interface AlertsInit extends AlertsHost {
  /** The first receiver and the further ones. */
  readonly receivers: readonly ReceiverSettings[]
  readonly post: Post
}

export interface ReceiverSettings {
  readonly name: string
  readonly url: string
  readonly format: FormatName
  /** `whsec_` and base64, several separated by spaces during a rotation. Empty for no signature. */
  readonly secret: string
  /** Ids or handles, of which one must match. Each empty list lets all events pass. */
  readonly teams: readonly string[]
  /** All must match. */
  readonly labels: readonly Label[]
  readonly types: readonly string[]
}

/** Sends JSON by HTTP and follows no redirect. Never rejects. */
export type Post = (request: PostRequest) => Promise<PostAnswer>

export interface PostRequest extends Rendered {
  readonly url: string
  readonly signal: AbortSignal
}

/** `error` and `detail` contain no part of the URL. `detail` follows the status in a sentence. */
export type PostAnswer =
  | { readonly status: number; readonly retryAfter?: string | undefined; readonly detail?: string }
  | { readonly error: string }
