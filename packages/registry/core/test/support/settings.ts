import type { CoreSettings } from '@rollcall/core'

/** Default values of the configuration. */
export const SETTINGS: CoreSettings = {
  mode: 'full',
  intervalMs: 30_000,
  thresholdMs: 300_000,
  skewMs: 60_000,
  forgetMs: 604_800_000,
  suspectMs: 15_000,
  tickMs: 1_000,
  zyndSignatures: true,
  expireUnusedMs: 86_400_000,
  retentionMs: 86_400_000,
  entitiesMax: 1_000_000,
  entitiesPerDeveloperMax: 1_000_000,
}

/** Shorter times with the same relations, for random histories. */
export const FAST: CoreSettings = {
  ...SETTINGS,
  intervalMs: 1_000,
  thresholdMs: 10_000,
  skewMs: 2_000,
  forgetMs: 40_000,
  suspectMs: 1_500,
}
