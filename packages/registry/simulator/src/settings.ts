/** Runtime settings of simulated clusters. */
import type { RuntimeSettings } from '@rollcall/runtime'

export type Profile = 'default' | 'fast'

const MINUTE = 60_000

/** Default settings, with retention times reduced from a day to half an hour and from a week to an hour. */
const DEFAULT: RuntimeSettings = {
  name: 'node',
  url: '',
  mode: 'full',
  registryHost: 'rollcall',
  version: 'simulated',
  joins: true,
  intervalMs: 30_000,
  thresholdMs: 300_000,
  skewMs: 60_000,
  retentionMs: 30 * MINUTE,
  forgetMs: 60 * MINUTE,
  suspectMs: 15_000,
  tickMs: 250,
  zyndSignatures: true,
  expireUnusedMs: 86_400_000,
  entitiesMax: 1_000_000,
  entitiesPerDeveloperMax: 1_000_000,
  batchWindowMs: 50,
  gossipBytesMax: 65_536,
  syncIntervalMs: 30_000,
  statusIntervalMs: 5_000,
  flushIntervalMs: 60_000,
  filterIntervalMs: 300_000,
  filterFalsePositiveRate: 0.01,
  inboxMax: 10_000,
  auditLinksMax: 1_000_000,
  answerTimeoutMs: 10_000,
  askTimeoutMs: 300,
}

/** Seconds instead of minutes, which cause more transitions and purges per simulated hour. */
const FAST: RuntimeSettings = {
  ...DEFAULT,
  intervalMs: 1_000,
  thresholdMs: 10_000,
  skewMs: 2_000,
  retentionMs: 20_000,
  forgetMs: 180_000,
  suspectMs: 5_000,
  syncIntervalMs: 2_000,
  statusIntervalMs: 2_000,
  flushIntervalMs: 2_000,
  filterIntervalMs: 10_000,
}

export const settingsOf = (profile: Profile): RuntimeSettings => (profile === 'fast' ? FAST : DEFAULT)
