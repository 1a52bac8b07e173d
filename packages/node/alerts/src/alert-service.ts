/** Connects the parts, runs their timer, and implements the port for the API. */

import { isOperator, membershipsOf, type Principal } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { Alerts, DeliveryView, Mute, ReceiverView } from './api/views.ts'
import { Exchange, SILENT_MS } from './exchange.ts'
import { byImportance, sentenceOf } from './formats/message.ts'
import type { AlertsInit, ReceiverSettings } from './init.ts'
import { KEY_PREFIX, TOKEN_PREFIX, typeOf } from './ledger/event-types.ts'
import { byTime, Ledger } from './ledger/ledger.ts'
import { LedgerStore } from './ledger/ledger-store.ts'
import type { AlertEvent, Delivery, MutePeriod } from './ledger/rows.ts'
import { receiversOf } from './send/receiver.ts'
import { Sender } from './send/sender.ts'
import { Watcher } from './watch/watcher.ts'

const TICK_MS = 250
const PRUNE_MS = 60_000
/** Time that a stop leaves to requests under way. One that it aborts may be repeated. */
const STOP_MS = 2_000
const EVENTS_SHOWN = 5

export class AlertService implements Alerts {
  readonly #init: AlertsInit
  readonly #ledger: Ledger
  readonly #store: LedgerStore
  readonly #exchange: Exchange
  readonly #watcher: Watcher
  /** By the id of the receiver. That of a removed one stays, to finish its request and to go on if the receiver returns. */
  readonly #allSenders = new Map<string, Sender>()
  /** Those of the present receivers. */
  #senders: readonly Sender[] = []
  /** Monotonic times of the last tick and prune, until which the ledger may be outdated, and at which this node was not ready. */
  readonly #last = { tickMs: 0, pruneMs: 0, outdatedMs: 0, unreadyMs: 0 }
  #cancelTick = (): void => {}
  #subscriptions: readonly (() => void)[] = []

  constructor(init: AlertsInit) {
    this.#init = init
    const ledger = new Ledger(init.clock)
    this.#ledger = ledger
    this.#store = new LedgerStore(init)
    this.#watcher = new Watcher(init, ledger)
    // Peers would repeat a message that is under way if its sender no longer listed the receiver.
    const usable = (): string[] =>
      [...this.#allSenders].flatMap(([id, sender]) =>
        sender.sending !== undefined || (this.#senders.includes(sender) && !sender.isDisabled) ? [id] : [],
      )
    this.#exchange = new Exchange(init, ledger, usable)
  }

  async start(): Promise<void> {
    const { clock, registry, receivers } = this.#init
    await this.#store.load(this.#ledger)
    this.setReceivers(receivers)
    this.#subscriptions = [
      registry.events.subscribe({ listener: (event) => this.#watcher.onRegistry(event) }),
      registry.catalog.subscribe((id) => this.#watcher.onHealth(id)),
    ]
    registry.cluster.watchFor('receiver_failing', () => {
      const failures = this.#senders.flatMap(({ receiver, failure }) =>
        failure ? `${receiver.name} (${failure})` : [],
      )
      return failures.join(' and ') || undefined
    })
    const nowMs = clock.monotonicMs()
    Object.assign(this.#last, { tickMs: nowMs, outdatedMs: nowMs + SILENT_MS, unreadyMs: nowMs })
    this.#tick()
  }

  async stop(): Promise<void> {
    this.#cancelTick()
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    const abort = (): void => {
      for (const sender of this.#allSenders.values()) sender.abort()
    }
    const cancel = this.#init.clock.schedule(STOP_MS, abort)
    await Promise.all([...this.#allSenders.values()].map(({ sending }) => sending))
    cancel()
    abort()
    await this.#share()
  }

  get hasReceivers(): boolean {
    return this.#senders.length > 0
  }

  setReceivers(settings: readonly ReceiverSettings[]): void {
    const { clock, metrics } = this.#init
    const ledger = this.#ledger
    const share = (): void => void this.#share()
    for (const { receiver } of this.#senders) metrics.gauge('alerts_waiting', 0, { receiver: receiver.name })
    this.#senders = receiversOf(settings).map((receiver) => {
      const sender = this.#allSenders.get(receiver.id) ?? new Sender(this.#init, { receiver, ledger, share })
      sender.receiver = receiver
      this.#allSenders.set(receiver.id, sender)
      ledger.merge({ kind: 'receiver', id: receiver.id, atMs: Math.floor(clock.wallMs()) })
      for (const outcome of ['delivered', 'retrying', 'failed'])
        metrics.count('alert_attempts_total', { receiver: receiver.name, outcome }, 0)
      return sender
    })
  }

  /** Answers a request of a peer. */
  answer(body: Uint8Array, from: NodeId): Uint8Array {
    return this.#exchange.answer(body, from)
  }

  receivers(): readonly ReceiverView[] {
    const { registry, config } = this.#init
    const nameOf = (id: NodeId): string =>
      id === registry.cluster.nodeId ? config.node.name : (registry.vitals.member(id)?.name ?? id)
    return this.#senders.map(({ receiver: { id, name, format, filters }, backlog }) => ({
      name,
      format,
      teams: [...new Set(filters.flatMap(({ teams }) => teams))],
      nodes: this.#exchange.turns(id).map(nameOf),
      waiting: backlog.size,
    }))
  }

  deliveries(limit: number, reader: Principal): readonly DeliveryView[] {
    const newest = [...this.#ledger.deliveries()].sort((a, b) => byTime(b, a)).slice(0, limit)
    return newest.map((delivery) => this.#view(delivery, (event) => maySee(reader, event)))
  }

  mutes(): readonly Mute[] {
    return this.#ledger.mutesAt(this.#init.clock.wallMs())
  }

  async mute(serviceId: string, { forMs, ...told }: Parameters<Alerts['mute']>[1]): Promise<Mute> {
    let fromMs = Math.floor(this.#init.clock.wallMs())
    // The start is part of the key, and of two rows with one key the shorter wins.
    while (this.#ledger.hasMute(serviceId, fromMs)) fromMs++
    const starts = this.#endMutes(serviceId, fromMs).map((one) => one.sinceMs ?? one.fromMs)
    const since = starts.length > 0 && { sinceMs: Math.min(fromMs, ...starts) }
    const mute = { kind: 'mute', serviceId, ...told, fromMs, untilMs: fromMs + forMs, ...since } as const
    this.#ledger.merge(mute)
    await this.#share()
    return mute
  }

  async unmute(serviceId: string): Promise<boolean> {
    const wasMuted = this.#endMutes(serviceId, Math.floor(this.#init.clock.wallMs())).length > 0
    await this.#share()
    return wasMuted
  }

  isStoreFailing(): boolean {
    return this.#store.isFailing
  }

  async test(name: string | undefined): Promise<readonly DeliveryView[]> {
    const senders = this.#senders.filter(({ receiver }) => (name ?? receiver.name) === receiver.name)
    return Promise.all(senders.map(async (sender) => this.#view(await sender.test())))
  }

  #tick(): void {
    const { clock, registry, metrics } = this.#init
    const { suspectMs } = registry.vitals.times
    const [last, nowMs] = [this.#last, clock.monotonicMs()]
    this.#cancelTick = clock.schedule(TICK_MS, () => this.#tick())
    // After a start or a stall, the peers must first tell what they have done.
    const stallMs = registry.vitals.hasCaughtUp() ? nowMs - last.tickMs : Infinity
    if (stallMs > SILENT_MS / 2) last.outdatedMs = Math.max(last.outdatedMs, nowMs + Math.min(SILENT_MS, stallMs / 2))
    if (!registry.cluster.readiness('reads').ready || nowMs - last.tickMs > suspectMs) last.unreadyMs = nowMs
    last.tickMs = nowMs
    const isCurrent = nowMs > last.outdatedMs && !this.#exchange.isBehind
    this.#watcher.tick({
      turn: isCurrent && last.unreadyMs < nowMs ? this.#exchange.turns().indexOf(registry.cluster.nodeId) : undefined,
      readyForMs: nowMs - last.unreadyMs,
      floorMs: Math.max(
        this.#ledger.horizonMs,
        Math.min(...[...this.#allSenders.keys()].map((id) => this.#ledger.sinceMs(id))),
      ),
    })
    for (const sender of isCurrent ? this.#senders : []) {
      sender.tick(this.#exchange.turns(sender.receiver.id))
      metrics.gauge('alerts_waiting', sender.backlog.size, { receiver: sender.receiver.name })
    }
    if (isCurrent && nowMs - last.pruneMs >= PRUNE_MS) {
      last.pruneMs = nowMs
      this.#ledger.prune()
      for (const { backlog } of this.#allSenders.values()) backlog.sift()
    }
    void this.#share()
  }

  async #share(): Promise<void> {
    await Promise.all([this.#exchange.push(), this.#store.flush()])
  }

  #endMutes(serviceId: string, untilMs: number): MutePeriod[] {
    // The clock of the node that set a mute may be ahead.
    const all = [untilMs, untilMs + this.#init.registry.vitals.times.skewMs].flatMap((atMs) =>
      this.#ledger.mutesAt(atMs),
    )
    const mutes = all.filter((mute) => mute.serviceId === serviceId)
    for (const mute of mutes) this.#ledger.merge({ ...mute, untilMs })
    return mutes
  }

  #view(delivery: Delivery, isShown: (event: AlertEvent) => boolean = () => true): DeliveryView {
    const { id, receiverName, state, attempts, nodeName, atMs, nextMs, error, eventIds } = delivery
    const all = eventIds.flatMap((one) => this.#ledger.event(one) ?? [])
    const events = byImportance(all.filter(isShown)).slice(0, EVENTS_SHOWN)
    return {
      id,
      receiver: receiverName,
      state,
      attempts,
      node: nodeName,
      atMs,
      nextAttemptMs: nextMs,
      error,
      eventCount: eventIds.length,
      events: events.map((event) => ({
        id: event.id,
        type: typeOf(event),
        subject: event.subject,
        text: sentenceOf(event),
      })),
    }
  }
}

/** The id and the end of a token concern only admins and its teams. */
const maySee = (reader: Principal, { subject, team, otherTeams = [] }: AlertEvent): boolean =>
  !(subject.startsWith(TOKEN_PREFIX) || subject.startsWith(KEY_PREFIX + TOKEN_PREFIX)) ||
  isOperator(reader) ||
  membershipsOf(reader).some((own) => own === team || otherTeams.includes(own))
