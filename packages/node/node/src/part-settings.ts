/** Converts the configuration into the settings of the runtime and the mesh. */
import { getHeapStatistics } from 'node:v8'
import type { MeshInit } from '@rollcall/mesh-libp2p'
import { policySettingsOf, unsetIn } from '@rollcall/protocol'
import type { RuntimeSettings } from '@rollcall/runtime'
import { VERSION } from '@rollcall/settings'
import type { Config } from './config/index.ts'

const MS = 1000

/** Intervals derived from the threshold, so that nodes with short timeouts also react quickly. */
const statusIntervalMs = (thresholdMs: number): number => Math.min(5_000, thresholdMs / 5)
const suspectMs = (thresholdMs: number): number => Math.min(15_000, thresholdMs / 2)
const flushIntervalMs = (thresholdMs: number): number => Math.min(60_000, thresholdMs / 5)
const tickMs = (thresholdMs: number): number => Math.min(250, thresholdMs / 20)

/** Maximum heap per entry. A typical registration needs a third of it. */
const ENTRY_HEAP_BYTES = 8 * 1024
/** Reserves half of the heap for connections, requests and startup. */
const entitiesThatFit = (heapBytes: number): number => Math.floor(heapBytes / 2 / ENTRY_HEAP_BYTES)

/** Longer waits mean that the disk or the processor is overloaded. */
const ANSWER_TIMEOUT_MS = 10_000
/** The API guarantees a fresh answer within 300 ms. */
const ASK_TIMEOUT_MS = 300

export const runtimeSettings = (
  config: Config,
  of: { readonly url: string; readonly joins: boolean },
): RuntimeSettings => {
  const { heartbeat, tombstone } = config
  const thresholdMs = heartbeat.inactiveThresholdSeconds * MS
  return {
    name: config.node.name,
    url: of.url,
    mode: config.node.mode,
    registryHost: config.node.registryHost,
    version: VERSION,
    joins: of.joins,
    own: {
      settings: policySettingsOf(config),
      unset: unsetIn(config),
      keysInFiles: config.access.issuers.flatMap(({ issuer, keysFile }) => (keysFile === '' ? [] : issuer)),
    },
    intervalMs: heartbeat.intervalSeconds * MS,
    thresholdMs,
    skewMs: heartbeat.maxClockSkewSeconds * MS,
    retentionMs: tombstone.retentionSeconds * MS,
    startMs: config.alerts.downAfterSeconds * MS,
    forgetMs: tombstone.forgetAfterSeconds * MS,
    expireUnusedMs: config.registration.expireUnusedSeconds * MS,
    entitiesMax: config.limits.entities || entitiesThatFit(getHeapStatistics().heap_size_limit),
    entitiesPerDeveloperMax: config.limits.entitiesPerDeveloper || Number.POSITIVE_INFINITY,
    dormantMax: config.limits.dormantTombstones,
    zyndSignatures: config.security.zyndSignatures,
    batchWindowMs: config.gossip.batchWindowMs,
    gossipBytesMax: config.gossip.maxMessageBytes,
    syncIntervalMs: config.sync.intervalSeconds * MS,
    filterIntervalMs: config.bloom.rebuildIntervalSeconds * MS,
    filterFalsePositiveRate: config.bloom.falsePositiveRate,
    inboxMax: config.limits.inboxLength,
    auditLinksMax: config.limits.auditLinks,
    suspectMs: suspectMs(thresholdMs),
    tickMs: tickMs(thresholdMs),
    statusIntervalMs: statusIntervalMs(thresholdMs),
    flushIntervalMs: flushIntervalMs(thresholdMs),
    answerTimeoutMs: ANSWER_TIMEOUT_MS,
    askTimeoutMs: ASK_TIMEOUT_MS,
  }
}

export const meshSettings = (config: Config): Pick<MeshInit, 'listen' | 'announce'> => ({
  listen: [config.mesh.listen],
  announce: config.mesh.announce,
})
