/**
 * Composition root: creates and connects all parts of a node.
 *
 * Start order: log, TLS files, metrics, store (its lock prevents a second process), key, mesh, runtime (loads the state
 * and joins the mesh), modules, API, listeners of modules, metrics server. If a step fails, everything opened before is closed.
 *
 * Stop order: modules drain, sessions receive `moved` with other nodes, sockets close with 1001, running requests complete,
 * modules and the mesh stop, pending writes are flushed, the store closes.
 */

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Log, Registry, Store } from '@rollcall/core'
import { backupHeader, createStore, encodeBackup, KEY_FILE } from '@rollcall/data'
import { takeTrust } from '@rollcall/data/files'
import { auditRecordJson, createGateway, type Gateway } from '@rollcall/gateway'
import { Authenticator, listenAt, publicUrl, reservePort, type TokenSource } from '@rollcall/http'
import { createMesh, type MeshInit } from '@rollcall/mesh-libp2p'
import { Parts } from '@rollcall/module'
import type { HostPort, Verifier } from '@rollcall/protocol'
import { createRuntime, type Runtime, type RuntimeInit } from '@rollcall/runtime'
import { VERSION } from '@rollcall/settings'
import { addPeer } from './add-peer.ts'
import { AdminTokens, adminTokenFile } from './admin-tokens.ts'
import { ClosingStack } from './closing-stack.ts'
import { clusterTokens } from './cluster-tokens.ts'
import type { Config } from './config/index.ts'
import { dnsProblem } from './default-access.ts'
import { allocateYoung, paceGarbageCollection } from './garbage-collection.ts'
import { IndexFile } from './index-file.ts'
import { AddressBook } from './membership/address-book.ts'
import { listsMembers } from './membership/founding.ts'
import { establishMembership, type Invitation } from './membership/index.ts'
import { takeDecisions } from './membership/invitation.ts'
import { MODULES } from './modules.ts'
import { OwnToken } from './own-token.ts'
import { meshSettings, runtimeSettings } from './part-settings.ts'
import { ThreadVerifier } from './signatures/thread-verifier.ts'
import { type Stage, StartError, startError } from './start-error.ts'
import {
  Delays,
  measureEventLoopLag,
  PinoLog,
  PromMetrics,
  SystemClock,
  SystemRandom,
  startMetricsServer,
} from './telemetry/index.ts'
import { openTls } from './tls-files.ts'
import { startUpkeep } from './upkeep.ts'
import { readWordVectors } from './word-vectors.ts'

export interface RunningNode {
  readonly registry: Registry
  /** Public URL of the API. */
  readonly url: string
  /** Listen address of the API. */
  readonly http: HostPort
  /** Multiaddrs of the mesh, `/p2p/<id>` included. */
  readonly meshAddresses: readonly string[]
  readonly routes: Gateway['routes']
  readonly log: Log
  /** Applies the settings that need no restart. */
  reconfigure(config: Config): Promise<void>
  /** Drains and stops the node in the order above. Resolves with false if any part failed to close. Safe to repeat. */
  stop(): Promise<boolean>
}

/** The parts that need a disk, a network or threads. Tests replace them with those of `testkit`. */
export interface Adapters {
  readonly createStore: typeof createStore
  readonly createMesh: typeof createMesh
  createVerifier(log: Log): Verifier & Pick<ThreadVerifier, 'stop'>
}

const SYSTEM: Adapters = { createStore, createMesh, createVerifier: (log) => new ThreadVerifier(log) }

export interface StartOptions {
  readonly invitation?: Invitation | undefined
  /** Those of `loadConfig`, which the node logs. */
  readonly warnings?: readonly string[]
  /** Commands with the same home find the token of the node by themselves. */
  readonly home?: string
  readonly adapters?: Adapters
}

const OWNER_ONLY_FOLDER = 0o700

/**
 * Starts a node. Resolves once its API answers; `registry.cluster.readiness()` reports when it is ready.
 *
 * @throws StartError with a message for the operator. Nothing stays open.
 */
export const startNode = async (config: Config, options: StartOptions = {}): Promise<RunningNode> => {
  const { invitation, warnings = [], home, adapters = SYSTEM } = options
  const progress: { stage: Stage; runtime?: Runtime } = { stage: 'http.tls_certificate_file' }
  const log = new PinoLog({
    level: config.log.level,
    format: config.log.format,
    fields: { node: config.node.name },
    nameOf: (id) => progress.runtime?.nameOf(id),
  })
  for (const warning of warnings) log.warn(warning)
  const stack = new ClosingStack(log)
  try {
    return await compose(config, {
      invitation,
      home,
      adapters,
      log,
      stack,
      at: (stage) => (progress.stage = stage),
      created: (runtime) => (progress.runtime = runtime),
    })
  } catch (error) {
    await stack.closeAll()
    throw startError(progress.stage, error, config)
  }
}

interface Starting {
  readonly invitation: Invitation | undefined
  readonly home: string | undefined
  readonly adapters: Adapters
  readonly log: PinoLog
  readonly stack: ClosingStack
  /** Records the current stage for error messages. */
  readonly at: (stage: Stage) => void
  /** Records the runtime. Log lines then show the names of nodes beside their ids. */
  readonly created: (runtime: Runtime) => void
}

/** Crashes the process through an unhandled error (see run.ts). A graceful stop could write invalid state to disk. */
const throwUnhandled = (error: unknown): void => {
  setImmediate(() => {
    throw error
  })
}

const compose = async (
  config: Config,
  { invitation, home, adapters, log, stack, at, created }: Starting,
): Promise<RunningNode> => {
  // Before the data directory: a start with invalid files must not create the key of a new cluster.
  const tls = openTls(config.http, log)
  const clock = new SystemClock()
  const metrics = new PromMetrics()
  const common = { clock, random: new SystemRandom(), verifier: openVerifier(adapters, log, stack), log, metrics }
  const delays = new Delays(clock)
  stack.push('event loop monitor', measureEventLoopLag({ clock, metrics, onLag: (lagMs) => delays.note(lagMs) }))
  stack.push('heap monitor', paceGarbageCollection())

  at('data directory')
  const { name, dataDir } = config.node
  const darkDns = await dnsProblem(config, invitation !== undefined)
  if (darkDns !== undefined) throw new StartError(darkDns)
  // Read while the store opens. A failure is reported where the files are needed.
  const searchFiles = openSearchFiles(config)
  void Promise.allSettled([searchFiles])
  const store = await openStore(dataDir, { adapters, stack, metrics, log })
  const parts = new Parts(MODULES)
  const { protocols } = parts
  const { key, mesh, membership, joins } = await createMember(config, {
    ...common,
    invitation,
    protocols,
    store,
    at,
    adapters,
  })

  const { at: http, release } = await listenAt('http.listen', config.http.listen, reservePort)
  stack.push('reserved port', release)
  const url = publicUrl(config.http.publicUrl, http, config.http.tlsKeyFile === '' ? 'http' : 'https')

  at('state')
  const runtime = await createRuntime({
    ...common,
    settings: runtimeSettings(config, { url, joins }),
    store,
    mesh,
    signer: { ...key.signer, certificate: membership.certificate },
    clusterKey: membership.clusterKey,
    ...(await searchFiles),
    answerModule: (protocol, body, from) => parts.answer(protocol, body, from),
    relayAddress: () => parts.ports.relay?.address,
    lacksTunnels: () => parts.ports.calls?.lacksTunnels() === true,
    takeTrust: () => takeTrust(config.node.dataDir),
    printLink: (link) => log.record('audit', { audit: auditRecordJson(link) }),
    onFault: throwUnhandled,
  })
  created(runtime)
  at('mesh.listen')
  stack.push('runtime', () => runtime.stop())
  await runtime.start()
  const book = new AddressBook({ config, membership, mesh, state: runtime.inside.state, store, clock, log })
  stack.push('address book', () => book.stop())

  at('modules')
  const { registry } = runtime
  await takeDecisions(invitation, membership, registry.cluster, log)
  registry.cluster.watchFor('overloaded', () => delays.overload())
  const ownToken = new OwnToken({ config, nodeId: key.nodeId, log, stack })
  const adminTokens = new AdminTokens({ file: adminTokenFile(config), log })
  registry.cluster.watchFor('file_unusable', () => adminTokens.failure())
  const sources: readonly TokenSource[] = [
    clusterTokens(registry.cluster, clock),
    ownToken,
    adminTokens,
    { check: (token) => parts.ports.login?.tokens.check(token) },
  ]
  const host = {
    ...common,
    config,
    registry,
    tls,
    signer: key.signer,
    info: { name, version: VERSION, url },
    authenticator: new Authenticator({ sources, clock }),
    fullNodeUrls: config.node.mode === 'edge' ? () => runtime.fullNodeUrls() : undefined,
  }
  registry.cluster.policy.subscribe(() => host.authenticator.onGrantsChanged())
  const backup = (): AsyncIterable<Uint8Array> =>
    encodeBackup({ header: backupHeader(key.nodeId), key: undefined, pairs: store.snapshot() })
  const atStop = stack.push.bind(stack)
  const gateway = createGateway({
    ...host,
    ...(await parts.create({ ...host, store, mesh, atStop, record: log.record.bind(log) })),
    metricsText: () => metrics.text(),
    addPeer: (address) => addPeer(mesh, address),
    drain: () => runtime.drain(),
    resume: () => runtime.resume(),
    backup,
  })
  ownToken.save({ at: http, url }, parts.ports.relay?.address?.url)
  stack.push('API', () => gateway.stop())
  release()
  await listenAt('http.listen', config.http.listen, () => gateway.start(http))
  if (home !== undefined) ownToken.announce(home)
  at('state')
  // Agents can already send heartbeats, so that none is missed while a large index is built.
  const indexed = once(() => runtime.buildIndex())
  await parts.start(atStop, indexed)
  await indexed()
  allocateYoung()
  startUpkeep({ config, cluster: registry.cluster, tls, clock, log, backup }, stack)

  const about = { version: VERSION, node_id: key.nodeId }
  metrics.gauge('build_info', 1, { ...about, nodejs_version: process.version, node: name, mode: config.node.mode })
  await openMetrics(config, { log, stack, metrics })
  log.info(`node ${name} started: API ${url}, mesh ${mesh.addresses().join(' ')}`, about)
  const stop = once(() => {
    runtime.drain()
    return stack.closeAll()
  })
  const reconfigure = parts.reconfigure.bind(parts)
  return { registry, url, http, meshAddresses: mesh.addresses(), routes: gateway.routes, log, reconfigure, stop }
}

/** Returns the files that searches need. An edge node does not search (F3). */
const openSearchFiles = async ({ node }: Config): Promise<Pick<RuntimeInit, 'savedIndex' | 'wordVectors'>> =>
  node.mode === 'edge'
    ? {}
    : { savedIndex: new IndexFile(join(node.dataDir, 'search-index')), wordVectors: await readWordVectors() }

const openVerifier = (adapters: Adapters, log: Log, stack: ClosingStack): Verifier => {
  const verifier = adapters.createVerifier(log)
  stack.push('signature thread', () => verifier.stop())
  return verifier
}

const openStore = async (
  dataDir: string,
  { adapters, stack, metrics, log }: Pick<Starting, 'adapters' | 'log' | 'stack'> & { readonly metrics: PromMetrics },
): Promise<Store> => {
  await mkdir(dataDir, { recursive: true, mode: OWNER_ONLY_FOLDER })
  const store = adapters.createStore(join(dataDir, 'store'), metrics, log)
  stack.push('store', () => store.close())
  await store.open()
  return store
}

interface MemberInit extends Pick<MeshInit, 'clock' | 'random' | 'log' | 'metrics' | 'protocols'> {
  readonly invitation: Invitation | undefined
  readonly store: Store
  readonly at: Starting['at']
  readonly adapters: Adapters
}

/** Loads the key and the cluster membership of this node and creates its mesh. */
const createMember = async (config: Config, { invitation, store, at, adapters, ...common }: MemberInit) => {
  const { clock, log } = common
  at('membership')
  const { key, membership } = await establishMembership({ config, store, invitation, nowMs: clock.wallMs(), log })
  const file = join(config.node.dataDir, KEY_FILE)
  if (key.isExposed) log.warn('node key file is readable by other users; run chmod 600', { file })

  at('mesh settings')
  const { certificate, addresses, members } = membership
  const peers = [...new Set([...config.mesh.join, ...addresses])]
  const settings = { ...meshSettings(config), join: peers, remembered: members, privateKeySeed: key.seed, certificate }
  const spelled = (address: string): string => address.replace(/^\/dns[46]\//, '/dns/')
  const own = [...settings.listen, ...settings.announce].map(spelled)
  const isOther = (address: string): boolean =>
    !own.includes(spelled(address)) && !address.endsWith(`/p2p/${key.nodeId}`)
  const joins = peers.some(isOther) || members.length > 0 || (await listsMembers(store))
  return { key, mesh: await adapters.createMesh({ ...common, ...settings }), membership, joins }
}

/** Calls `run` once and returns its result for all later calls. */
const once = <T>(run: () => T): (() => T) => {
  let answer: { readonly value: T } | undefined
  return () => {
    answer ??= { value: run() }
    return answer.value
  }
}

const openMetrics = async (
  { metrics: { listen } }: Config,
  { log, stack, metrics }: Pick<Starting, 'log' | 'stack'> & { readonly metrics: PromMetrics },
): Promise<void> => {
  if (listen === '') return
  const init = { contentType: metrics.contentType, text: () => metrics.text(), log }
  const server = await listenAt('metrics.listen', listen, (at) => startMetricsServer({ ...init, ...at }))
  stack.push('metrics', () => server.stop())
}
