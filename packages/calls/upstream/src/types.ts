/** The published declarations of the watcher refer to these, so they need no types of Node.js. */

export type HeaderMap = Readonly<Record<string, string>>
export type Environment = Readonly<Record<string, string | undefined>>

export interface Pod {
  readonly hostname: string
  readonly port: number
}

export type ResponseHead = Pick<Response, 'status' | 'ok' | 'headers'>

/** What a server gets beside the owner's fixed headers and variables. It depends on who asks, and tokens change with time. */
export interface Identity {
  readonly env: HeaderMap
  /** Texts that no log, error or record may show. */
  readonly secrets: readonly string[]
  headers(): Promise<HeaderMap>
  /** Learns how the server has taken those headers. Returns true if it has refused the request unread, and new ones may help. */
  onAnswer(response: ResponseHead, sent: HeaderMap, isRepeat: boolean): Promise<boolean>
}

export interface RequestOptions {
  readonly identity?: Identity | undefined
  /** Sent to the origin of the URL only. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  /** Is reached without a proxy. */
  readonly internalHost?: string | undefined
  /** Which redirects are followed. The others are returned. Default: all. */
  readonly follows?: 'nothing' | 'same origin' | undefined
}
