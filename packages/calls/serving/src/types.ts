/** The published declarations of the watcher refer to these, so they need no types of Node.js. */
import type { EntityFields } from '@rollcall/client'
import type { Callable, JsonObject, Member, Tool } from '@rollcall/protocol'
import type { Environment, HeaderMap, Pod } from '@rollcall/upstream/types'

/** The part of a watcher's `Target` that concerns calls. Its fields are explained there. */
export interface ServedTarget {
  readonly name: string
  readonly id: string
  readonly team?: string | undefined
  readonly place?: string | undefined
  readonly fields: EntityFields
  readonly address?: string | undefined
  readonly internalHost?: string | undefined
  readonly pods?: readonly Pod[] | undefined
  readonly command?: readonly string[] | undefined
  readonly env?: Environment | undefined
  readonly cwd?: string | undefined
  readonly secrets?: readonly string[] | undefined
  readonly callable?: Callable | undefined
  readonly isCallableByDefault?: boolean | undefined
  readonly isShared?: boolean | undefined
  readonly check?: { readonly url: string } | 'none' | undefined
  readonly openapi?: object | undefined
  readonly headers: HeaderMap
  readonly forCallers?: ForCallers | undefined
  readonly oauth?: OAuthOptions | undefined
  readonly timeoutMs?: number | undefined
}

export interface OAuthOptions {
  readonly client: { readonly client_id: string; readonly client_secret?: string } | undefined
  readonly scope: string | undefined
  /** The name that the provider must have in its metadata, if that is not its address. */
  readonly issuer?: string | undefined
  /** For the page of the login. An empty one is left out. */
  readonly parameters?: Readonly<Record<string, string>> | undefined
  /** Until somebody has logged in, requests go without a login. */
  readonly isOptional?: boolean | undefined
}

/** The headers and variables that have values such as `${caller.id}`, as they were written. */
export interface ForCallers {
  readonly headers: HeaderMap
  readonly env: HeaderMap
}

export interface AgentInterface {
  /** As the card gives it. */
  readonly url: string | undefined
  readonly binding: string
  readonly version: '1.0' | '0.3'
  readonly tenant: string
}

export interface Agent {
  /** What its card says about structured input. */
  readonly dataSchema?: JsonObject | undefined
  /** Undefined if it takes only a binding that we do not speak, such as gRPC. */
  readonly via: AgentInterface | undefined
  readonly streams: boolean
  /** URIs. */
  readonly requiredExtensions: readonly string[]
  /** The key with which one of Zynd's agents lists itself. */
  readonly zyndKey: string | undefined
}

export interface ApiRequest {
  readonly method: string
  /** Encoded, and below the base URL of the API. */
  readonly path: string
  readonly query: string
  readonly headers: HeaderMap
  readonly body: string | undefined
}

/** An HTTP API, with the operations that its owner has chosen from its OpenAPI document. */
export interface Api {
  readonly name: string | undefined
  readonly description: string | undefined
  readonly version: string | undefined
  readonly tools: readonly Tool[]
  /** Returns undefined if it has no such tool. @param values the JSON text of the arguments. @throws Refused */
  requestOf(tool: string, values: string | undefined): ApiRequest | undefined
  /** Returns the members of the tool's result. @param clean takes secrets out of an error, which may quote the request. */
  resultOf(
    answer: Pick<Response, 'status' | 'headers'> & { readonly bytes: Uint8Array },
    clean: (text: string) => string,
  ): readonly Member[]
}

/** What the server has said about itself. */
export interface ServerDescription {
  /** The path that the address of the target lacks. */
  readonly path: string | undefined
  readonly agent: Agent | undefined
  readonly isMcp: boolean
  readonly value: { readonly fields: EntityFields; readonly agent?: Agent | undefined }
}

/** A call that has ended. It has neither arguments nor the result. */
export interface WatcherCall {
  /** As in the log of the nodes. */
  readonly id: string | undefined
  readonly at: string
  readonly caller: string
  readonly tool: string
  readonly outcome: string
  readonly duration_ms: number
  readonly traceparent: string | undefined
}
