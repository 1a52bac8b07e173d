/**
 * Composition root: creates and connects all parts of a node.
 *
 * Start order: log, TLS files, metrics, store (its lock prevents a second process), key, mesh, runtime (loads the state
 * and joins the mesh), API, metrics server, DNS server. If a step fails, everything opened before is closed.
 *
 * Stop order: sessions receive `moved` with other nodes, sockets close with 1001, running requests complete, the mesh
 * stops, pending writes are flushed, the store closes.
 */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { AlertService } from '@rollcall/alerts'
import { ANONYMOUS, type Log, type Principal, type Registry, type Store } from '@rollcall/core'
import { type DnsInit, discoveryRoutes, domainOf, InstanceIndex, startDns } from '@rollcall/discovery'
import { Authenticator, createGateway, type Route } from '@rollcall/gateway'
import { createMesh, type MeshInit } from '@rollcall/mesh-libp2p'
import type { Verifier } from '@rollcall/protocol'
import { type HostPort, parseHostPort } from '@rollcall/protocol'
import { createRuntime, type Runtime, type RuntimeInit } from '@rollcall/runtime'
import { addPeer } from './add-peer.ts'
import { AdminTokens, adminTokenFile } from './admin-tokens.ts'
import { backupHeader, encodeBackup } from './backup/index.ts'
import { ClosingStack } from './closing-stack.ts'
import { clusterTokens } from './cluster-tokens.ts'
import type { Config } from './config/index.ts'
import { markLargeHeapInBackground } from './garbage-collection.ts'
import { IndexFile } from './index-file.ts'
import { KEY_FILE } from './key.ts'
import { openLogin } from './login.ts'
import { AddressBook } from './membership/address-book.ts'
import { listsMembers } from './membership/founding.ts'
import { establishMembership, type Invitation } from './membership/index.ts'
import { openAlerts } from './open-alerts.ts'
import { publicUrl, withPort } from './own-address.ts'
import { gatewaySettings, meshSettings, runtimeSettings } from './part-settings.ts'
import { createRelay, relayPlace } from './relay.ts'
import { ThreadVerifier } from './signatures/thread-verifier.ts'
import { type Stage, startError } from './start-error.ts'
import { createStore } from './store.ts'
import {
  measureEventLoopLag,
  PinoLog,
  PromMetrics,
  SystemClock,
  SystemRandom,
  startMetricsServer,
} from './telemetry/index.ts'
import { openTls } from './tls-files.ts'
import { VERSION } from './version.ts'
import { readWordVectors } from './word-vectors.ts'

export interface RunningNode {
  readonly registry: Registry
  /** Public URL of the API. */
  readonly url: string
  /** Listen address of the API. */
  readonly http: HostPort
  /** Multiaddrs of the mesh, `/p2p/<id>` included. */
  readonly meshAddresses: readonly string[]
  readonly routes: readonly Route[]
  readonly log: Log
  /** Drains and stops the node in the order above. Resolves with false if any part failed to close. Safe to repeat. */
  stop(): Promise<boolean>
}

const OWNER_ONLY_FOLDER = 0o700

/**
 * Starts a node. Resolves once its API answers; `registry.cluster.readiness()` reports when it is ready. Logs the
 * `warnings` of `loadConfig`.
 *
 * @throws StartError with a message for the operator. Nothing stays open.
 */
export const startNode = async (
  config: Config,
  invitation?: Invitation,
  warnings: readonly string[] = [],
): Promise<RunningNode> => {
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

const compose = async (config: Config, { invitation, log, stack, at, created }: Starting): Promise<RunningNode> => {
  // Before the data directory: a start with invalid files must not create the key of a new cluster.
  const tls = openTls(config.http, log)
  const clock = new SystemClock()
  const metrics = new PromMetrics()
  const common = { clock, random: new SystemRandom(), verifier: openVerifier(log, stack), log, metrics }
  stack.push('event loop monitor', measureEventLoopLag({ clock, metrics }))
  stack.push('heap monitor', markLargeHeapInBackground())

  at('data directory')
  const { name, dataDir } = config.node
  const store = await openStore(dataDir, { stack, metrics, log })
  const { key, mesh, membership, joins } = await createMember(config, { ...common, invitation, store, at })

  at('http.listen')
  const http = await withPort(requireHostPort(config.http.listen))
  const url = publicUrl(config.http.publicUrl, http, config.http.tlsKeyFile === '' ? 'http' : 'https')

  at('relay.listen')
  const place =
    config.relay.listen === '' ? undefined : await relayPlace(config, requireHostPort(config.relay.listen), url)

  at('state')
  let alerts: AlertService | undefined
  const runtime = await createRuntime({
    ...common,
    settings: { ...runtimeSettings(config, { url, joins }), relay: place?.address },
    store,
    mesh,
    signer: { ...key.signer, certificate: membership.certificate },
    clusterKey: membership.clusterKey,
    ...(await openSearchFiles(config)),
    answerAlerts: (body, from) => alerts?.answer(body, from),
    onFault: throwUnhandled,
  })
  created(runtime)
  at('mesh.listen')
  stack.push('runtime', () => runtime.stop())
  await runtime.start()
  const book = new AddressBook({ config, membership, mesh, state: runtime.inside.state, store, clock, log })
  stack.push('address book', () => book.stop())
  alerts = await openAlerts(config, { ...common, runtime, mesh, store, stack })

  at('http.listen')
  const tokens = new AdminTokens({ file: adminTokenFile(config), log })
  const login = openLogin(config, { runtime, signer: key.signer, clock, log, stack })
  const sources = [clusterTokens(runtime.registry.cluster, clock), tokens, ...(login ? [login.tokens] : [])]
  const authenticator = new Authenticator({ sources, clock })
  const { registry } = runtime
  const instances = new InstanceIndex(registry, clock)
  const mayRead = (principal: Principal): boolean => gateway.readAccess.admits(principal)
  const logCall = log.record.bind(log)
  const relay =
    place && (await createRelay(config, place, { ...common, registry, authenticator, mayRead, mesh, tls, logCall }))
  const gateway = createGateway({
    ...common,
    relay,
    registry,
    extension: discoveryRoutes(instances),
    signer: key.signer,
    settings: gatewaySettings(config),
    info: { name, version: VERSION, url },
    tls,
    metricsText: () => metrics.text(),
    authenticator,
    login,
    fullNodeUrls: config.node.mode === 'edge' ? () => runtime.fullNodeUrls() : undefined,
    alerts,
    addPeer: (address) => addPeer(mesh, address),
    drain: () => runtime.drain(),
    resume: () => runtime.resume(),
    backup: () => encodeBackup({ header: backupHeader(key.nodeId), key: undefined, pairs: store.snapshot() }),
  })
  stack.push('API', () => gateway.stop())
  await gateway.start(http)
  at('relay.listen')
  stack.push('relay', async () => relay?.stop())
  if (place !== undefined) await relay?.start(place.listen)
  // Agents can already send heartbeats, so that none is missed while a large index is built.
  await runtime.buildIndex()

  const about = { version: VERSION, node_id: key.nodeId }
  metrics.gauge('build_info', 1, { ...about, nodejs_version: process.version, node: name, mode: config.node.mode })
  await openMetrics(config, { log, stack, metrics, at })
  const mayAsk = (address: string): boolean => gateway.readAccess.denial(ANONYMOUS, address, 'dns') === undefined
  await openDns(config, { ...common, registry, mayAsk, instances, stack, at })
  log.info(`node ${name} started: API ${url}, mesh ${mesh.addresses().join(' ')}`, about)
  const stop = once(() => {
    runtime.drain()
    return stack.closeAll()
  })
  return { registry: runtime.registry, url, http, meshAddresses: mesh.addresses(), routes: gateway.routes, log, stop }
}

/** Returns the files that searches need. An edge node does not search (F3). */
const openSearchFiles = async ({ node }: Config): Promise<Pick<RuntimeInit, 'savedIndex' | 'wordVectors'>> =>
  node.mode === 'edge'
    ? {}
    : { savedIndex: new IndexFile(join(node.dataDir, 'search-index')), wordVectors: await readWordVectors() }

const openVerifier = (log: Log, stack: ClosingStack): Verifier => {
  const verifier = new ThreadVerifier(log)
  stack.push('signature thread', () => verifier.stop())
  return verifier
}

const openStore = async (
  dataDir: string,
  { stack, metrics, log }: Pick<Starting, 'log' | 'stack'> & { readonly metrics: PromMetrics },
): Promise<Store> => {
  await mkdir(dataDir, { recursive: true, mode: OWNER_ONLY_FOLDER })
  const store = createStore(join(dataDir, 'store'), metrics, log)
  stack.push('store', () => store.close())
  await store.open()
  return store
}

interface MemberInit extends Pick<MeshInit, 'clock' | 'random' | 'log' | 'metrics'> {
  readonly invitation: Invitation | undefined
  readonly store: Store
  readonly at: Starting['at']
}

/** Loads the key and the cluster membership of this node and creates its mesh. */
const createMember = async (config: Config, { invitation, store, at, ...common }: MemberInit) => {
  const { clock, log } = common
  at('membership')
  const { key, membership } = await establishMembership({ config, store, invitation, nowMs: clock.wallMs(), log })
  const file = join(config.node.dataDir, KEY_FILE)
  if (key.isExposed) log.warn('node key file is readable by other users; run chmod 600', { file })

  at('mesh settings')
  const { certificate, addresses, members } = membership
  const peers = [...new Set([...config.mesh.join, ...addresses])]
  const settings = { ...meshSettings(config), join: peers, remembered: members, privateKeySeed: key.seed, certificate }
  const own = [...settings.listen, ...settings.announce]
  const isOther = (address: string): boolean => !own.includes(address) && !address.endsWith(`/p2p/${key.nodeId}`)
  const joins = peers.some(isOther) || members.length > 0 || (await listsMembers(store))
  return { key, mesh: await createMesh({ ...common, ...settings }), membership, joins }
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
  config: Config,
  { log, stack, metrics, at }: Pick<Starting, 'log' | 'stack' | 'at'> & { readonly metrics: PromMetrics },
): Promise<void> => {
  if (config.metrics.listen === '') return
  at('metrics.listen')
  const { host, port } = requireHostPort(config.metrics.listen)
  const { contentType } = metrics
  const server = await startMetricsServer({ host, port, contentType, text: () => metrics.text(), log })
  stack.push('metrics', () => server.stop())
}

const openDns = async (
  config: Config,
  { stack, at, ...init }: Pick<Starting, 'log' | 'stack' | 'at'> & Omit<DnsInit, 'host' | 'port' | 'domain'>,
): Promise<void> => {
  if (config.dns.listen === '') return
  at('dns.listen')
  const { host, port } = requireHostPort(config.dns.listen)
  const domain = domainOf(config.node.registryHost)
  const server = await startDns({ ...init, host, port, domain })
  stack.push('DNS', () => server.stop())
  init.log.info(`DNS server started: ${host}:${server.port}, zone ${domain}`)
  const { read, openNetworks, openViews } = config.access
  if (read === 'token' && (openNetworks.length === 0 || !openViews.includes('dns')))
    init.log.warn('DNS refuses every query, because it has no tokens; set access.open_networks and access.open_views')
}

/** Parses an address that `loadConfig` has already validated. */
const requireHostPort = (text: string): HostPort => {
  const at = parseHostPort(text)
  if (!at.ok) throw new Error(at.message)
  return at.value
}
