/** Runs the modules of one node. */
import type { Duplex } from 'node:stream'
import type { Mesh, MetricSpecs, ModuleProtocol, Store } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { Setting } from '@rollcall/settings'
import type { Finder } from './finder.ts'
import type { Host, Peers, Ports } from './host.ts'
import type { Module, Part } from './module.ts'
import type { Route } from './route.ts'
import { rowsOf } from './rows.ts'

export interface PartsInit extends Omit<Host<readonly Setting[], MetricSpecs>, 'peers' | 'rows' | 'ports'> {
  readonly store: Store
  readonly mesh: Pick<Mesh, 'request' | 'connectedPeers'> & { readonly streams: Streams }
  /** Registers what the node runs at its stop, the last first. */
  readonly atStop: (name: string, close: () => void | Promise<void>) => void
}

interface Streams {
  open(peer: NodeId, protocol: string, readAheadBytes: number): Promise<Duplex | undefined>
  accept(protocol: string, readAheadBytes: number, onStream: (stream: Duplex, peer: NodeId) => void): Promise<void>
}

/** What the gateway needs of the modules. */
export interface Plugged extends Pick<Ports, 'calls' | 'cards' | 'login'> {
  /** The routes of each module, with the host that they see. */
  readonly modules: readonly { readonly host: Host<readonly []>; readonly routes: readonly Route[] }[]
  widen(finder: Finder): Finder
  /** Ends the requests that wait in these routes, at a stop. */
  endRequests(): void
}

export class Parts {
  /** Grows while the parts are created. */
  readonly ports: Ports = {} as Ports
  readonly #modules: readonly Module[]
  readonly #parts = new Map<Module, Part>()

  constructor(modules: readonly Module[]) {
    this.#modules = modules
  }

  /** Protocols whose requests the mesh must accept. */
  get protocols(): readonly ModuleProtocol[] {
    return this.#modules.flatMap(({ requestProtocol }) => requestProtocol ?? []) as ModuleProtocol[]
  }

  /** Creates the parts in the order of the list. */
  async create({ store, mesh, atStop, ...common }: PartsInit): Promise<Plugged> {
    const { ports } = this
    const modules: Plugged['modules'][number][] = []
    for (const module of this.#modules) {
      const host = { ...common, ports, peers: peersOf(mesh, module), rows: rowsOf(store, module.name) }
      const part = await module.create(host)
      atStop(module.name, () => part.stop?.())
      this.#parts.set(module, part)
      modules.push({ host, routes: part.routes })
      Object.assign(ports, part.ports)
    }
    const parts = [...this.#parts.values()]
    return {
      ...ports,
      modules,
      widen: (own) => parts.reduce((finder, part) => part.widen?.(finder) ?? finder, own),
      endRequests() {
        for (const part of parts) part.endRequests?.()
      },
    }
  }

  /** Starts the parts in the order of the list. They drain in the reverse order. */
  async start(atStop: PartsInit['atStop'], indexed: () => Promise<void>): Promise<void> {
    for (const [{ name }, part] of this.#parts) {
      atStop(`connections of ${name}`, () => part.drain?.())
      await part.start?.(indexed)
    }
  }

  async reconfigure(config: PartsInit['config']): Promise<void> {
    for (const part of this.#parts.values()) await part.reconfigure?.(config)
  }

  answer(protocol: ModuleProtocol, body: Uint8Array, from: NodeId): Promise<Uint8Array> | Uint8Array | undefined {
    for (const [{ requestProtocol }, part] of this.#parts)
      if (requestProtocol === protocol) return part.answer?.(body, from)
    return undefined
  }
}

const peersOf = (mesh: PartsInit['mesh'], module: Module): Peers => {
  const declared = (kind: 'requestProtocol' | 'streamProtocol'): ModuleProtocol => {
    if (module[kind] === undefined) throw new Error(`the module ${module.name} declares no ${kind}`)
    return module[kind] as ModuleProtocol
  }
  return {
    connected: () => mesh.connectedPeers(),
    request: (peer, body, options) => mesh.request(peer, declared('requestProtocol'), body, options),
    open: (peer, readAheadBytes) => mesh.streams.open(peer, declared('streamProtocol'), readAheadBytes),
    accept: (readAheadBytes, onStream) => mesh.streams.accept(declared('streamProtocol'), readAheadBytes, onStream),
  }
}
