/** Bugs between a node and its disk. */
import type { Store } from '@rollcall/core'
import { NO_FAULTS } from '../faults.ts'
import type { Mutation } from '../world/mutation.ts'

const wrap = (store: Store, write: Store['write']): Store => ({
  open: () => store.open(),
  get: (table, key) => store.get(table, key),
  scan: (table, range) => store.scan(table, range),
  pages: (table) => store.pages(table),
  snapshot: () => store.snapshot(),
  close: () => store.close(),
  write,
})

/** Frequent crashes that lose unsynced writes. */
const CRASHES = { crash: { everyMs: 300_000, lastsMs: 10_000 } }

export const nonDurableWrites: Mutation = {
  name: 'non-durable writes',
  breaks: 'Durable writes are acknowledged before they are synced.',
  caughtBy: 'no-lost-writes',
  seed: '1',
  plan: { profile: 'default', faults: CRASHES },
  store: (store) => wrap(store, (batch) => store.write(batch, { durable: false })),
}

export const publishBeforeWrite: Mutation = {
  name: 'publish before write',
  breaks: 'Writes are acknowledged before they are applied.',
  caughtBy: 'persist-then-publish',
  seed: '1',
  store: (store, node) =>
    wrap(store, async (batch, options) => {
      node.machine.schedule(200, () => {
        // If the node is down by then, the acknowledged write is lost.
        if (node.isUp) void store.write(batch, options)
      })
    }),
}

export const missingLinks: Mutation = {
  name: 'missing audit links',
  breaks: 'Every twentieth link of the audit chain is not written.',
  caughtBy: 'audit-chain',
  seed: '1',
  store: (store) => {
    let links = 0
    return wrap(store, (batch, options) =>
      store.write(
        batch.filter(({ table }) => table !== 'audit' || ++links % 20 !== 0),
        options,
      ),
    )
  },
}

export const unreadDormant: Mutation = {
  name: 'unread dormant tombstones',
  breaks: 'Nodes accept records without looking for a dormant tombstone (T5).',
  caughtBy: 'no-resurrection',
  seed: '1',
  plan: {
    profile: 'fast',
    nodes: 3,
    agents: 16,
    faults: { ...NO_FAULTS, away: { everyMs: 30_000, lastsMs: 0 }, isolate: { everyMs: 30_000, lastsMs: 60_000 } },
  },
  store: (store) => ({
    ...wrap(store, (batch, options) => store.write(batch, options)),
    get: (table, key) => (table === 'dormant' ? Promise.resolve(undefined) : store.get(table, key)),
  }),
}

export const deletedTombstones: Mutation = {
  name: 'deleted tombstones',
  breaks: 'The purge keeps no dormant tombstone (T4).',
  caughtBy: 'no-lost-writes',
  seed: '1',
  plan: { profile: 'fast', nodes: 2, agents: 16, actionIntervals: 4, faultPhaseMs: 30_000, faults: NO_FAULTS },
  store: (store) =>
    wrap(store, (batch, options) =>
      store.write(
        batch.filter(({ table }) => table !== 'dormant'),
        options,
      ),
    ),
}

export const DISK_MUTATIONS: readonly Mutation[] = [
  nonDurableWrites,
  publishBeforeWrite,
  missingLinks,
  unreadDormant,
  deletedTombstones,
]
