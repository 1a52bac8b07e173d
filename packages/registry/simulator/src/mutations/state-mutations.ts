/** Bugs inside a node: replaced methods of its state. */

import { isSameRule } from '@rollcall/core'
import { decodeChild, makeRecord, operationsOf } from '@rollcall/protocol'
import { NO_FAULTS } from '../faults.ts'
import { CONTESTED_RULES } from '../workload/rule-workload.ts'
import { CONTESTED_TOKENS } from '../workload/token-workload.ts'
import type { Mutation } from '../world/mutation.ts'

export const omittedUpdate: Mutation = {
  name: 'omitted update',
  breaks: 'A node drops the oldest update of a record (M2).',
  caughtBy: 'no-lost-writes',
  seed: '1',
  inside: ({ state }) => {
    const replace = state.replace.bind(state)
    state.replace = (id, entry) => {
      if (entry.kind !== 'record') return replace(id, entry)
      const operations = operationsOf(entry).filter((_, at, all) => at !== 1 || all.length < 3)
      const record = makeRecord({ id, publicKey: entry.publicKey, operations })
      return replace(id, record.ok ? record.value : entry)
    }
  },
}

export const endlessLeases: Mutation = {
  name: 'endless leases',
  breaks: 'Leases never end; only reported silences make an entity inactive (L4).',
  caughtBy: 'no-false-active',
  seed: '1',
  plan: { profile: 'fast', nodes: 3, faultPhaseMs: 300_000, faults: { away: { everyMs: 60_000, lastsMs: 60_000 } } },
  inside: ({ state }) => {
    state.leases.takeUpTo = () => []
  },
}

export const noExpiry: Mutation = {
  name: 'no expiry',
  breaks: 'Neither thresholds nor leases make an entity inactive.',
  caughtBy: 'final-status',
  seed: '1',
  plan: { profile: 'fast', faultPhaseMs: 100_000 },
  inside: ({ state }) => {
    state.leases.takeUpTo = () => []
    state.deadlines.expire = function* () {}
    state.earlySilences.takeUpTo = () => []
  },
}

export const noSilenceReports: Mutation = {
  name: 'no silence reports',
  breaks: 'No node reports the silence of an entity (L5).',
  caughtBy: 'detection-time',
  seed: '1',
  inside: ({ state }) => {
    state.deadlines.expire = function* () {}
  },
}

export const earlySilenceReports: Mutation = {
  name: 'early silence reports',
  breaks: 'One node accepts silence reports after a fifth of the threshold (L6).',
  caughtBy: 'no-false-inactive',
  seed: '1',
  plan: {
    profile: 'default',
    nodes: 3,
    faults: { byzantinePeers: 1, attackEveryMs: 2_000, attacks: ['falseSilence'] },
  },
  settings: (settings, node) => (node.index === 0 ? { ...settings, thresholdMs: settings.thresholdMs / 5 } : settings),
}

export const unsuppressedBeats: Mutation = {
  name: 'unsuppressed beats',
  breaks: 'One node gossips every accepted beat (L3).',
  caughtBy: 'one-beat-per-period',
  seed: '1',
  plan: { profile: 'default' },
  // Reduces the renewal period to one millisecond.
  settings: (settings, node) =>
    node.index === 0 ? { ...settings, intervalMs: settings.thresholdMs / 2 - 1 } : settings,
}

export const lateTicks: Mutation = {
  name: 'late ticks',
  breaks: 'Deadlines are checked only every five seconds (L5).',
  caughtBy: 'detection-time',
  seed: '1',
  plan: { profile: 'default' },
  settings: (settings) => ({ ...settings, tickMs: 5_000 }),
}

export const shortThreshold: Mutation = {
  name: 'short threshold',
  breaks: 'One node marks entities inactive after half of the threshold.',
  caughtBy: 'detection-time',
  seed: '1',
  settings: (settings, node) => (node.index === 0 ? { ...settings, thresholdMs: settings.thresholdMs / 2 } : settings),
}

export const staleIndex: Mutation = {
  name: 'stale index',
  breaks: 'The search index ignores status changes.',
  caughtBy: 'search-consistency',
  seed: '1',
  inside: ({ projection }) => {
    projection.index.setStatus = () => undefined
  },
}

export const tombstonesInIndex: Mutation = {
  name: 'tombstones in the index',
  breaks: 'Deregistered entities stay in the search index.',
  caughtBy: 'search-consistency',
  seed: '1',
  inside: ({ projection }) => {
    projection.index.remove = () => undefined
  },
}

export const staleFilter: Mutation = {
  name: 'stale filter',
  breaks: 'New entities are not added to the Bloom filter.',
  caughtBy: 'filter-completeness',
  seed: '1',
  inside: ({ filters }) => {
    filters.add = () => undefined
  },
}

export const unboundedInbox: Mutation = {
  name: 'unbounded inbox',
  breaks: 'The inbox has no limit while store writes fail.',
  caughtBy: 'bounded-queues',
  seed: '2',
  plan: { agents: 40, settings: { inboxMax: 8 }, faults: { diskFailsWrites: { everyMs: 300_000, lastsMs: 300_000 } } },
  settings: (settings) => ({ ...settings, inboxMax: 1_000_000 }),
}

export const staleDigest: Mutation = {
  name: 'stale digest',
  breaks: 'Replaced items stay in the digest.',
  caughtBy: 'derived-state',
  seed: '1',
  inside: ({ state }) => {
    state.items.remove = () => true
  },
}

export const uncountedBeats: Mutation = {
  name: 'uncounted beats',
  breaks: 'Every tenth beat outcome is not counted.',
  caughtBy: 'one-outcome',
  seed: '1',
  inside: (_, node) => {
    const { beats } = node.metrics
    const set = beats.set.bind(beats)
    let counted = 0
    beats.set = (outcome, count) => (++counted % 10 === 0 ? beats : set(outcome, count))
  },
}

export const throwingStep: Mutation = {
  name: 'throwing step',
  breaks: 'A step throws when an entity is deregistered.',
  caughtBy: 'no-internal-error',
  seed: '1',
  inside: ({ state }) => {
    const show = state.show.bind(state)
    state.show = (entity) => {
      if (entity.entry.kind === 'tombstone') throw new Error('injected error')
      return show(entity)
    }
  },
}

export const overlookedMembers: Mutation = {
  name: 'overlooked members',
  breaks: 'A node does not miss a member that is dead (S3c).',
  caughtBy: 'true-health',
  seed: '2',
  plan: { profile: 'fast', nodes: 3, faults: { ...NO_FAULTS, isolate: { everyMs: 30_000, lastsMs: 60_000 } } },
  inside: ({ state: { members } }, node) => {
    const all = members.all.bind(members)
    members.all = () => [...all()].filter((one) => members.state(one, node.machine.monotonicMs()) !== 'dead').values()
  },
}

export const latestRuleWins: Mutation = {
  name: 'latest rule wins',
  breaks: 'Of two changes of a rule that did not see each other, the later one counts (Q2).',
  caughtBy: 'lasting-rules',
  seed: '1',
  plan: CONTESTED_RULES,
  inside: ({ state: { rules } }) => {
    rules.merged = (key) =>
      [...rules.items.range({ lower: undefined, upper: undefined })].findLast((one) => isSameRule(one, key))
  },
}

export const latestPolicyWins: Mutation = {
  name: 'latest policy wins',
  breaks: 'Of two policies that did not see each other, only the later one counts (P7).',
  caughtBy: 'closed-by-policy',
  seed: '1',
  plan: CONTESTED_RULES,
  inside: ({
    state: {
      decisions: { policies },
    },
  }) => {
    const apply = policies.apply.bind(policies)
    policies.apply = (decision) => {
      apply(decision)
      policies.current = policies.current.slice(0, 1)
    }
  },
}

export const lateChildrenLive: Mutation = {
  name: 'late children live',
  breaks: 'The revocation of a parent ends only the children that the node holds at that moment (P15a).',
  caughtBy: 'ended-children',
  seed: '1',
  plan: CONTESTED_TOKENS,
  inside: ({ state }) => {
    const { tokens } = state.decisions
    const applyRule = tokens.applyRule.bind(tokens)
    const isRevoked = tokens.isRevoked.bind(tokens)
    const late = new Set<string>()
    tokens.applyRule = (rule) => {
      const child = rule.kind === 'child' ? decodeChild(rule.bytes) : undefined
      if (child?.ok && isRevoked(child.value.parentId)) late.add(child.value.id)
      applyRule(rule)
    }
    tokens.isRevoked = (id) => !late.has(id) && isRevoked(id)
  },
}

export const STATE_MUTATIONS: readonly Mutation[] = [
  omittedUpdate,
  endlessLeases,
  noExpiry,
  noSilenceReports,
  earlySilenceReports,
  unsuppressedBeats,
  lateTicks,
  shortThreshold,
  staleIndex,
  tombstonesInIndex,
  staleFilter,
  unboundedInbox,
  staleDigest,
  uncountedBeats,
  throwingStep,
  overlookedMembers,
  latestRuleWins,
  latestPolicyWins,
  lateChildrenLive,
]
