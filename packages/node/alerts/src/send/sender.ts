/** Delivers the messages of one receiver, one at a time, when it is this node's turn (W4). No receiver waits for another. */

import { base16, type NodeId } from '@rollcall/protocol'
import { FORMATS } from '../formats/formats.ts'
import type { Message, Rendered } from '../formats/message.ts'
import { idOf } from '../ids.ts'
import type { AlertsInit, PostAnswer } from '../init.ts'
import { typeOf } from '../ledger/event-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { type AlertEvent, type Delivery, MESSAGE_EVENTS_MAX } from '../ledger/rows.ts'
import { hasOutdatedSender } from '../outdated-senders.ts'
import { Backlog } from './backlog.ts'
import { afterAttempt, GONE, problemOf } from './outcome.ts'
import { type Receiver, wants } from './receiver.ts'

export const TIMEOUT_MS = 15_000
/** Somebody waits for a test, and an edge node must answer before its own limit. */
const TEST_TIMEOUT_MS = 4_000
/** Time that each node leaves to the one before it. */
const TURN_MS = 3_000
/** Alertmanager forgets alerts that are not repeated, and all of them at a restart. */
const REFRESH_MS = 60_000

export class Sender {
  /** Its name, secret and filters change with the settings file. */
  receiver: Receiver
  readonly backlog: Backlog
  /** The receiver answered that it is gone. This node leaves it alone until a restart or a successful test. */
  isDisabled = false
  /** Why the last request of this node has failed. It ends when any node delivers a message. */
  failure: string | undefined
  sending: Promise<void> | undefined
  readonly #init: AlertsInit
  readonly #ledger: Ledger
  readonly #share: () => void
  readonly #requests = new Set<AbortController>()
  /** What waits to be sent, and the monotonic time since which it has. */
  #waiting = { what: '', sinceMs: 0 }
  #refreshMs = 0

  /** @param share stores the ledger and sends it to the peers */
  constructor(
    init: AlertsInit,
    of: { readonly receiver: Receiver; readonly ledger: Ledger; readonly share: () => void },
  ) {
    this.#init = init
    this.receiver = of.receiver
    this.#ledger = of.ledger
    this.#share = of.share
    this.backlog = new Backlog(
      () => this.receiver,
      of.ledger,
      init.clock,
      () => hasOutdatedSender(init.registry),
    )
    of.ledger.subscribe((_, row) => {
      const isDelivered = row?.kind === 'delivery' && row.receiver === this.receiver.id && row.state === 'delivered'
      if (isDelivered && !this.isDisabled) this.failure = undefined
    })
  }

  /** @param turns the nodes that can send to this receiver */
  tick(turns: readonly NodeId[]): void {
    this.backlog.sift()
    if (this.isDisabled) return
    this.#refresh()
    const next = this.sending === undefined ? this.#next(turns) : undefined
    if (next === undefined) return
    this.sending = this.#deliver(next).finally(() => {
      this.sending = undefined
    })
  }

  async test(): Promise<Delivery> {
    const { registry, config, random, clock } = this.#init
    const [id, atMs] = [idOf('evt', ['test', base16(random.bytes(16))]), Math.floor(clock.wallMs())]
    const event: AlertEvent = {
      kind: 'event',
      id,
      type: 'test',
      subject: registry.cluster.nodeId,
      name: config.node.name,
      atMs,
    }
    const attempt = this.#attempt({ id: idOf('msg', [id]), eventIds: [], attempts: 0 })
    const error = problemOf(
      await this.#post(this.#render({ id: attempt.id, events: [event], isShort: false }), TEST_TIMEOUT_MS),
    )
    const delivery: Delivery =
      error === undefined ? { ...attempt, state: 'delivered' } : { ...attempt, state: 'failed', error }
    if (error === undefined) this.isDisabled = false
    this.#record(delivery)
    return delivery
  }

  abort(): void {
    for (const request of this.#requests) request.abort('the node stopped')
  }

  #next(turns: readonly NodeId[]): Delivery | undefined {
    const { registry, clock } = this.#init
    const last = this.backlog.unsettled()
    const events = last === undefined ? this.backlog.due() : []
    const isUnderWay =
      last?.state === 'sending' && last.node !== registry.cluster.nodeId && turns.includes(last.node as NodeId)
    const isDue = last === undefined ? events.length > 0 : clock.wallMs() >= (last.nextMs ?? 0)
    const what = isDue ? [last?.id ?? events[0]?.id, last?.attempts, isUnderWay].join() : ''
    if (what !== this.#waiting.what) this.#waiting = { what, sinceMs: clock.monotonicMs() }
    // Each retry starts with the next node, because only some may reach the receiver.
    const turn = (turns.indexOf(registry.cluster.nodeId) + (turns.length - 1) * (last?.attempts ?? 0)) % turns.length
    const patienceMs = turn * TURN_MS + (isUnderWay ? TIMEOUT_MS + TURN_MS : 0)
    if (!isDue || clock.monotonicMs() - this.#waiting.sinceMs < patienceMs) return undefined
    const eventIds = events.map(({ id }) => id)
    return this.#attempt(last ?? { id: idOf('msg', [this.receiver.id, ...eventIds]), eventIds, attempts: 0 })
  }

  #attempt(last: Pick<Delivery, 'id' | 'eventIds' | 'attempts' | 'isShort' | 'error'>): Delivery {
    const { registry, config, clock } = this.#init
    const { id, eventIds, attempts, isShort, error } = last
    const latestMs = eventIds.reduce((ms, one) => Math.max(ms, this.#ledger.event(one)?.atMs ?? 0), clock.wallMs())
    return {
      kind: 'delivery',
      id,
      receiver: this.receiver.id,
      receiverName: this.receiver.name,
      eventIds,
      state: 'sending',
      attempts: attempts + 1,
      node: registry.cluster.nodeId,
      nodeName: config.node.name,
      // Its events would be sent again if the ledger forgot the delivery before them.
      atMs: Math.ceil(latestMs),
      ...(isShort && { isShort }),
      ...(error !== undefined && { error }),
    }
  }

  async #deliver(attempt: Delivery): Promise<void> {
    // The others then wait for a slow receiver, and do not take over.
    this.#ledger.merge(attempt)
    this.#share()
    const events = attempt.eventIds.flatMap((id) => this.#ledger.event(id) ?? [])
    const answer = await this.#post(this.#render({ id: attempt.id, events, isShort: attempt.isShort === true }))
    this.#record(afterAttempt(attempt, answer, this.#init))
    if (!('status' in answer) || answer.status !== GONE) return
    this.isDisabled = true
    this.#init.log.warn('alert receiver is gone; disabled until a restart or a test', { receiver: this.receiver.name })
  }

  #record(delivery: Delivery): void {
    const { log, metrics } = this.#init
    const { id, receiverName: receiver, state, attempts, error, eventIds } = delivery
    this.failure = error
    this.#ledger.merge(delivery)
    this.#share()
    metrics.count('alert_attempts_total', { receiver, outcome: state })
    const fields = { receiver, id, events: eventIds.length, attempts }
    if (error === undefined) log.info('alert delivered', fields)
    else log.warn(`alert not delivered; ${state === 'failed' ? 'giving up' : 'retrying'}`, { ...fields, error })
  }

  /** Every node repeats the alerts, so that they do not depend on one. Equal labels make them one alert there. */
  #refresh(): void {
    const { clock, log } = this.#init
    const { firingIn } = FORMATS[this.receiver.format]
    if (firingIn === undefined || clock.monotonicMs() < this.#refreshMs) return
    this.#refreshMs = clock.monotonicMs() + REFRESH_MS
    const events = firingIn(this.#ledger, clock.wallMs()).filter((event) => this.backlog.hasSent(event))
    for (let at = 0; at < events.length; at += MESSAGE_EVENTS_MAX) {
      const message = { id: '', events: events.slice(at, at + MESSAGE_EVENTS_MAX), isShort: false }
      void this.#post(this.#render(message)).then((answer) => {
        const error = problemOf(answer)
        this.failure = error
        if (error !== undefined) log.warn('repeating alerts failed', { receiver: this.receiver.name, error })
      })
    }
  }

  #render(message: Message): Rendered {
    const { format, secret } = this.receiver
    const { clock, config, registry } = this.#init
    const [nowMs, nodeUrl] = [clock.wallMs(), config.http.dashboardUrl || registry.cluster.self().url]
    const isWanted = (event: AlertEvent): boolean => event.type === 'test' || wants(this.receiver, typeOf(event), event)
    return FORMATS[format].render(message, { secret, ledger: this.#ledger, isWanted, nowMs, nodeUrl })
  }

  async #post(rendered: Rendered, timeoutMs: number = TIMEOUT_MS): Promise<PostAnswer> {
    const request = new AbortController()
    const cancel = this.#init.clock.schedule(timeoutMs, () => request.abort(`no answer within ${timeoutMs / 1_000} s`))
    this.#requests.add(request)
    const answer = await this.#init.post({ ...rendered, url: this.receiver.url, signal: request.signal })
    this.#requests.delete(request)
    cancel()
    return 'error' in answer && request.signal.aborted ? { error: String(request.signal.reason) } : answer
  }
}
