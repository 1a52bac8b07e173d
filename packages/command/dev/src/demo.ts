/** Decides which agents `rollcall dev` lists, and serves their tools from its own process. */
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { RollcallClient } from '@rollcall/client'
import { nativeSigner, readKeyFile } from '@rollcall/identity/node'
import { entityIdOf } from '@rollcall/protocol'
import { DEMO_SERVICE, ignore } from './demo-service.ts'
import { type Holder, tokenFileOf } from './files.ts'
import type { ShopName } from './shop.ts'
import { MCP_PATH, serveShop } from './shop-server.ts'

/** The services with one instance. */
export const SHOP_AGENTS = ['inventory', 'shipping', 'helpdesk'] as const
/** The A2A agent of the shop. */
export const SHOP_A2A = 'returns'
/** Folders with the keys of agents. */
export const AGENT_FOLDER = /^agent-\d+$/

const HOST = '127.0.0.1'
const AGENT_PORTS_FROM = 7_000
const INSTANCE_PORTS_FROM = 7_200

/** One `rollcall run`, without the addresses of the nodes. */
export interface Run {
  readonly name: string
  readonly args: readonly string[]
}

const serveNothing = async (port: number): Promise<Server> => {
  const server = createServer((_, response) => response.writeHead(204).end())
  await once(server.listen(port, HOST), 'listening')
  return server
}

export class Demo {
  readonly #dataDir: string
  readonly #servers: Server[] = []
  readonly #folders = new Set<string>()

  constructor(dataDir: string) {
    this.#dataDir = dataDir
  }

  /** An agent without tools, whose server only answers its check. */
  async numberedAgent(number: number): Promise<Run> {
    const name = `agent-${number}`
    const port = await this.#listen(serveNothing, AGENT_PORTS_FROM + number)
    const args = [
      ...['run', '--no-detect', '--name', name, '--url', `http://${HOST}:${port}`],
      ...['--category', 'demo', '--tags', `demo,${name}`, '--summary', `Demo agent number ${number}`],
    ]
    return { name, args: [...args, ...this.#keyFlags(name)] }
  }

  async shopAgent(name: ShopName, number: number): Promise<Run> {
    const served = await this.#serve(name, AGENT_PORTS_FROM + number)
    return { name, args: [...served, '--name', name, '--tags', 'demo', ...this.#tokenFlags('watcher')] }
  }

  async a2aAgent(): Promise<Run> {
    const { serveShopAgent } = await import('./shop-agent.ts')
    const port = await this.#listen((at) => serveShopAgent(HOST, at), AGENT_PORTS_FROM + SHOP_AGENTS.length + 1)
    const args = ['run', '--name', SHOP_A2A, '--url', `http://${HOST}:${port}`, '--protocol', 'a2a', '--callable']
    return { name: SHOP_A2A, args: [...args, '--category', 'demo', '--tags', 'demo', ...this.#tokenFlags('watcher')] }
  }

  async instance(number: number): Promise<Run> {
    const served = await this.#serve(DEMO_SERVICE, INSTANCE_PORTS_FROM + number)
    return {
      name: `${DEMO_SERVICE}-${number}`,
      args: [...served, '--label', `instance:${number}`, ...this.#tokenFlags('checkout')],
    }
  }

  /** Deregisters the agents of earlier runs that this one lacks. Those that were killed would be listed as failed. */
  async removeEarlierAgents(registries: readonly string[]): Promise<void> {
    for (const folder of readdirSync(this.#dataDir)) {
      if (!AGENT_FOLDER.test(folder) || this.#folders.has(folder)) continue
      const key = await readKeyFile(this.#keyFile(folder))
      if (!key.ok) continue
      const signer = nativeSigner(key.value.seed)
      await new RollcallClient({ registries, signer })
        .deregister(entityIdOf('agent', signer.publicKey))
        .catch(ignore('entity_not_found', 'entity_deregistered', 'banned'))
    }
  }

  close(): void {
    for (const server of this.#servers) server.close().closeAllConnections()
  }

  /** Takes any free port if this one is in use, as by a second cluster. */
  async #listen(serve: (port: number) => Promise<Server>, wanted: number): Promise<number> {
    const server = await serve(wanted).catch(() => serve(0))
    this.#servers.push(server)
    return (server.address() as AddressInfo).port
  }

  async #serve(name: ShopName, wanted: number): Promise<readonly string[]> {
    const port = await this.#listen((at) => serveShop(name, HOST, at), wanted)
    const url = `http://${HOST}:${port}${MCP_PATH}`
    return ['run', '--url', url, '--callable', '--category', 'demo']
  }

  #tokenFlags(holder: Holder): readonly string[] {
    return ['--token-file', tokenFileOf(this.#dataDir, holder)]
  }

  #keyFlags(folder: string): readonly string[] {
    this.#folders.add(folder)
    return ['--key', this.#keyFile(folder)]
  }

  #keyFile(folder: string): string {
    return join(this.#dataDir, folder, 'key.json')
  }
}
