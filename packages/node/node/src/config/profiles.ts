/** Predefined sets of settings, in the form of `--set`. */
import type { SettingKey } from './settings.ts'

interface ProfileEntry {
  readonly key: SettingKey
  readonly value: number | boolean
  readonly reason: string
}

/**
 * Shows all state changes within seconds, for demonstrations and tests on one machine. Failures show after 10 s instead
 * of 300 s, with thirty times the heartbeats.
 */
export const FAST_PROFILE: readonly ProfileEntry[] = [
  { key: 'heartbeat.interval_seconds', value: 1, reason: 'one heartbeat per second' },
  { key: 'heartbeat.inactive_threshold_seconds', value: 10, reason: 'ten intervals, like the default' },
  { key: 'heartbeat.max_clock_skew_seconds', value: 2, reason: '4 × 2 + 2 × 1 = 10, the threshold' },
  { key: 'sync.interval_seconds', value: 2, reason: 'repairs show within seconds' },
  { key: 'bloom.rebuild_interval_seconds', value: 10, reason: 'several rebuilds per minute' },
  { key: 'tombstone.retention_seconds', value: 60, reason: 'short enough to watch it expire' },
  { key: 'cards.allow_private_addresses', value: true, reason: 'the agents run on this machine' },
]

/** Formats a profile as `--set` arguments such as `heartbeat.interval_seconds=1`. */
export const profileAssignments = (profile: readonly ProfileEntry[]): readonly string[] =>
  profile.map(({ key, value }) => `${key}=${value}`)
