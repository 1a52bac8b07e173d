/**
 * The declaration of a module. Every command loads all declarations, so they import their code only in `create`. For the same
 * reason they import this file as `@rollcall/module/declaration`: the rest of the package loads the HTTP server.
 */
import type { MetricSpec } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { ConfigOf, NodeConfig, Setting } from '@rollcall/settings'
import type { Finder } from './finder.ts'
import type { Host, Ports } from './host.ts'
import type { Route } from './route.ts'

export interface Module<
  Settings extends readonly Setting[] = readonly Setting[],
  Own extends ModuleMetrics = ModuleMetrics,
> {
  /** Also the prefix of its rows in the store, so a released one must not change. */
  readonly name: string
  readonly settings: Settings
  /** Returns one sentence for each contradiction between settings. The node then does not start. */
  problems?(config: NodeConfig & ConfigOf<Settings>): readonly string[]
  readonly metrics?: Own
  /** Protocol of `peers.request`, such as `/rollcall/alerts/1`. `answer` of the part serves it. */
  readonly requestProtocol?: string
  /** Protocol of `peers.open` and `peers.accept`. */
  readonly streamProtocol?: string
  /** Runs before the API listens, also on a node whose settings switch the module off. */
  create(host: Host<Settings, Own>): Promise<Part<Settings>>
}

export type ModuleMetrics = Readonly<Record<string, MetricSpec & { readonly kind: 'counter' | 'gauge' }>>

/** A module in one node. */
export interface Part<Settings extends readonly Setting[] = readonly Setting[]> {
  readonly routes: readonly Route[]
  /** What it offers to the API and to other modules. */
  readonly ports?: Partial<Ports>
  /** Returns a finder that reaches further than the given one. All routes then use it. */
  widen?(finder: Finder): Finder
  /** Answers the request of a peer. Undefined becomes an empty answer. If it throws, the peer receives `rejected`. */
  answer?(body: Uint8Array, from: NodeId): Promise<Uint8Array> | Uint8Array | undefined
  /** Runs once the API listens. @param indexed resolves when the registry can list and search. */
  start?(indexed: () => Promise<void>): void | Promise<void>
  /** Runs after the settings file has changed, never twice at a time. `host.config` keeps the values of the start. */
  reconfigure?(config: NodeConfig & ConfigOf<Settings>): Promise<void>
  /** Runs at a stop while the API still serves, to move clients to other nodes. */
  drain?(): void | Promise<void>
  /** Runs once the API rejects new requests. Ends those that wait, because they would delay the stop. */
  endRequests?(): void
  /** Runs after the API has stopped, and before the mesh and the store do. */
  stop?(): void | Promise<void>
}

/** Declares a module. The types of `config` and `metrics` in its host derive from the declaration. */
export const defineModule = <Settings extends readonly Setting[], Own extends ModuleMetrics = Record<never, never>>(
  module: Module<Settings, Own>,
): Declared<Settings> =>
  // A node passes the values of all settings and all metrics, so the list of modules needs no types of its own for them.
  module as unknown as Declared<Settings>

type Declared<Settings> = Omit<Module, 'settings'> & { readonly settings: Settings }

export const settingsOf = <Modules extends readonly Pick<Module, 'settings'>[]>(
  modules: Modules,
): readonly Modules[number]['settings'][number][] => modules.flatMap(({ settings }) => settings)
