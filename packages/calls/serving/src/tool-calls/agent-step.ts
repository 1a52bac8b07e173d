/** One step of a program that holds the task of an agent (R14b). */
import { pause, systemClock } from '@rollcall/client'
import { type JsonObject, objectAt, type TaskStep, traceIn } from '@rollcall/protocol'
import { hideSecrets, newPace, withoutBegunSecret } from '@rollcall/upstream'
import type { CalledAgent } from '../agents/called-agent.ts'
import { madeIn, programResultOf } from '../agents/report.ts'
import type { AgentTask } from '../agents/task.ts'
import type { Admitted } from '../exchange.ts'
import { ChunkFeed, type Made } from '../tasks/chunk-feed.ts'

/** Returns the result of the step. @throws Error, or `NotSent` if nothing has run. */
export const agentStep = async (
  { envelope, access, write, keys }: Admitted,
  agent: CalledAgent,
  { kind, after, isRepeat }: TaskStep,
  signal: AbortSignal,
): Promise<JsonObject> => {
  const writer = new ChunkWriter(new ChunkFeed(after), { write, keys }, signal)
  const follows = kind === 'follow'
  let progress = 0
  const { report, id, wantsCancel } = await agent.as(access).call(
    {
      caller: envelope.caller,
      values: objectAt(envelope.message?.params, 'arguments'),
      step: kind,
      isRepeat,
      signal,
      onId: (task) => void write({ task }),
      onProgress: (message) => void write({ progress: { progress: ++progress, message } }),
      onUpdate: (task) => void (follows && writer.onUpdate(task)),
    },
    traceIn(envelope.headers),
  )
  // An agent that is quick, or does not stream, comes to its next question or its end within a step.
  if (report.state !== 'working' && kind !== 'cancel') await writer.end(madeIn(report))
  return programResultOf(report, id, wantsCancel)
}

/** An agent can stream a secret in pieces, none of which `write` would recognize. So it is masked before the text is cut into chunks. */
const madeWithout = (keys: readonly string[], made: Made, isFinal: boolean): Made =>
  made.map((blocks) =>
    blocks.map((block, at) => {
      if (typeof block.text !== 'string') return block
      const text = hideSecrets(block.text, keys)
      return { ...block, text: isFinal || at < blocks.length - 1 ? text : withoutBegunSecret(text, keys) }
    }),
  )

/** A follower that reads slowly gets fewer and larger chunks, so nothing waits in a queue, and nothing is dropped. */
class ChunkWriter {
  readonly #feed: ChunkFeed
  readonly #write: Admitted['write']
  readonly #keys: Admitted['keys']
  readonly #signal: AbortSignal
  readonly #pace = newPace()
  #changed: AgentTask | undefined
  #writing: Promise<void> | undefined

  constructor(feed: ChunkFeed, { write, keys }: Pick<Admitted, 'write' | 'keys'>, signal: AbortSignal) {
    this.#feed = feed
    this.#write = write
    this.#keys = keys
    this.#signal = signal
  }

  onUpdate(task: AgentTask): void {
    this.#changed = task
    if (!this.#signal.aborted) this.#writing ??= this.#catchUp()
  }

  async end(made: Made): Promise<void> {
    this.#changed = undefined
    await this.#writing
    await this.#send(made, true)
  }

  async #catchUp(): Promise<void> {
    for (let task = this.#changed; task !== undefined && !this.#signal.aborted; task = this.#changed) {
      this.#changed = undefined
      await this.#send(task.made, false)
    }
    this.#writing = undefined
  }

  async #send(made: Made, isFinal: boolean): Promise<void> {
    const startMs = performance.now()
    const events = [...this.#feed.news(madeWithout(this.#keys(), made, isFinal), isFinal)].map((event) =>
      JSON.stringify(event),
    )
    const pauseMs = isFinal ? 0 : this.#pace(startMs)
    for (const body of events) await this.#write({ body })
    if (pauseMs > 0) await pause(systemClock, pauseMs, this.#signal)
  }
}
