/** Sends signed native beats over many sockets, at maximum speed or at a given rate. */
import { agentsNamed } from '../../e2e/support/many-agents.ts'
import { NativeSession } from '../../e2e/support/native-agent.ts'
import type { ZyndAgent } from '../../e2e/support/zynd-agent.ts'
import { answer, quantiles } from './other-process.ts'

export interface BeatsInput {
  readonly url: string
  /** Name prefix of the agents, which must be registered. */
  readonly prefix: string
  readonly sessions: number
  readonly agentsPerSession: number
  readonly beatsPerAgent: number
  /** Maximum number of unacknowledged beats per session. */
  readonly window: number
  /** Rate of all sessions together. Default: as fast as beats are acknowledged. */
  readonly beatsPerSecond?: number
}

export interface BeatsOutput {
  readonly sent: number
  readonly acknowledged: number
  readonly rejected: number
  readonly seconds: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly longestMs: number
}

/** Maximum number of beats sent between two iterations of the event loop. */
const BATCH_MAX = 20

/** Socket with beats to send, in order. */
class Sender {
  readonly latenciesMs: number[] = []
  rejected = 0
  sent = 0
  readonly #session: NativeSession
  readonly #frames: readonly (() => string)[]
  readonly #sentMs = new Map<string, number>()
  readonly #onAnswer: () => void

  constructor(session: NativeSession, frames: readonly (() => string)[], onAnswer: () => void) {
    this.#session = session
    this.#frames = frames
    this.#onAnswer = onAnswer
    session.socket.ws.removeAllListeners('message')
    session.socket.ws.on('message', (data) => this.#answered(String(data)))
    // Its beats would never be answered.
    session.socket.ws.on('close', (code) => {
      throw new Error(`the node closed a session with code ${code}`)
    })
  }

  get hasMore(): boolean {
    return this.sent < this.#frames.length
  }

  get underWay(): number {
    return this.#sentMs.size
  }

  send(): void {
    const frame = this.#frames[this.sent++]?.()
    if (frame === undefined) return
    this.#sentMs.set(beatOf(frame), performance.now())
    this.#session.socket.ws.send(frame)
  }

  #answered(text: string): void {
    const beat = beatOf(text)
    const sentMs = this.#sentMs.get(beat)
    if (!text.includes('"type":"ack"') || sentMs === undefined) {
      this.rejected++
      if (this.rejected === 1) process.stderr.write(`rejected: ${text}\n`)
    } else {
      this.latenciesMs.push(performance.now() - sentMs)
      this.#sentMs.delete(beat)
    }
    this.#onAnswer()
  }
}

/** Returns entity and time, which identify a beat in its acknowledgement. */
const beatOf = (frame: string): string => {
  const { id, ms } = /"entity_id":"(?<id>[^"]+)","timestamp_ms":(?<ms>\d+)/.exec(frame)?.groups ?? {}
  return `${id} ${ms}`
}

const openSessions = async (input: BeatsInput, onAnswer: () => void): Promise<Sender[]> => {
  const { url, prefix, sessions, agentsPerSession, beatsPerAgent, beatsPerSecond } = input
  const agents = agentsNamed(prefix, sessions * agentsPerSession)
  const senders: Sender[] = []
  for (let at = 0; at < agents.length; at += agentsPerSession) {
    const mine = agents.slice(at, at + agentsPerSession)
    const session = await NativeSession.open(url, mine)
    // At a given rate the last beat leaves long after the first, so each is signed when it is sent.
    const frames =
      beatsPerSecond === undefined
        ? signBeats(session, mine, beatsPerAgent).map((frame) => () => frame)
        : Array.from({ length: beatsPerAgent }, () =>
            mine.map((agent) => () => session.frame(agent, { timeMs: Date.now() })),
          ).flat()
    senders.push(new Sender(session, frames, onAnswer))
  }
  return senders
}

/** Signs beats one millisecond apart, so that each is newer than the last and all are within the clock skew. */
const signBeats = (session: NativeSession, agents: readonly ZyndAgent[], each: number): string[] => {
  const firstMs = Date.now()
  const frames: string[] = []
  for (let beat = 0; beat < each; beat++) {
    for (const agent of agents) frames.push(session.frame(agent, { timeMs: firstMs + beat }))
  }
  return frames
}

answer(async (input: BeatsInput): Promise<BeatsOutput> => {
  const { window, beatsPerSecond } = input
  const total = input.sessions * input.agentsPerSession * input.beatsPerAgent
  let answers = 0
  let finish: () => void = () => undefined
  const finished = new Promise<void>((resolve) => {
    finish = resolve
  })
  const senders = await openSessions(input, () => {
    answers++
    if (answers === total) finish()
    else if (beatsPerSecond === undefined) refill()
  })
  const refill = (): undefined => {
    for (const sender of senders) while (sender.hasMore && sender.underWay < window) sender.send()
  }
  const startedMs = performance.now()
  const end = beatsPerSecond === undefined ? refill() : sendAtRate(senders, beatsPerSecond)
  await finished
  end?.()
  const latenciesMs = senders.flatMap((sender) => sender.latenciesMs)
  const [p50Ms = 0, p99Ms = 0, longestMs = 0] = quantiles(latenciesMs, [0.5, 0.99, 1])
  const rejected = senders.reduce((sum, sender) => sum + sender.rejected, 0)
  const seconds = (performance.now() - startedMs) / 1_000
  return { sent: total, acknowledged: latenciesMs.length, rejected, seconds, p50Ms, p99Ms, longestMs }
})

/** Sends beats at a fixed rate without waiting for acknowledgements. Returns a function that stops it. */
const sendAtRate = (senders: readonly Sender[], perSecond: number): (() => void) => {
  const startedMs = performance.now()
  let sent = 0
  const timer = setInterval(() => {
    const due = ((performance.now() - startedMs) * perSecond) / 1_000
    // Sending everything that is overdue would block the event loop until it is done.
    const end = Math.min(due, sent + BATCH_MAX)
    for (; sent < end; sent++) senders[sent % senders.length]?.send()
  }, 2)
  return () => clearInterval(timer)
}
