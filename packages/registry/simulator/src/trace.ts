/**
 * Trace of a history, one line per event: simulated seconds, node or agent, kind, details. Equal seeds produce identical traces.
 */
export const TRACE_KINDS = {
  plan: 'plan drawn from the seed',
  up: 'process started: run and number of entries',
  down: 'process ended: clean stop or crash, and lost batches',
  fault: 'fault started (+) or ended (-)',
  pub: 'message published: topic, size and entries',
  msg: 'message validated: topic, sender and result',
  req: 'request answered: protocol, sender and size of the response',
  link: 'connection to a peer opened (+) or closed (-)',
  op: 'operation of an owner and its outcome',
  beat: 'heartbeat and its outcome',
  agent: 'action of an agent, such as start, stop, move or update',
  attack: 'attack of a malicious peer',
  event: 'registry event: entity, type, old and new status, reason',
  log: 'warning or error logged by a node',
  phase: 'recovery phase started',
} as const
export type TraceKind = keyof typeof TRACE_KINDS

export class Trace {
  readonly #sink: ((line: string) => void) | undefined
  readonly #nowMs: () => number
  readonly #names = new Map<string, string>()

  constructor(nowMs: () => number, sink?: (line: string) => void) {
    this.#nowMs = nowMs
    this.#sink = sink
  }

  /** True if the trace has a reader. Callers skip expensive formatting otherwise. */
  get isOn(): boolean {
    return this.#sink !== undefined
  }

  /** Sets a short name for an id, used in all following lines. */
  name(id: string, name: string): void {
    this.#names.set(id, name)
  }

  of(id: string): string {
    return this.#names.get(id) ?? id
  }

  line(kind: TraceKind, who: string, what: string): void {
    if (this.#sink === undefined) return
    const seconds = (this.#nowMs() / 1000).toFixed(3).padStart(10)
    this.#sink(`${seconds} ${who.padEnd(4)} ${kind.padEnd(6)} ${what}`)
  }
}
