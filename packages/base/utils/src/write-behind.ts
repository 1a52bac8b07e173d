export interface WriteBehindInit<Value> {
  /** Applies all changes or rejects. Undefined deletes a row. */
  write(changes: readonly (readonly [key: string, value: Value | undefined])[]): Promise<void>
  /** Called for the first of consecutive failures. */
  onFailure(error: unknown): void
}

/** Collects changes of rows and writes them later. Only the latest value of a key waits. */
export class WriteBehind<Value> {
  readonly #init: WriteBehindInit<Value>
  readonly #waiting = new Map<string, Value | undefined>()
  #writing: Promise<void> | undefined
  #isFailing = false

  constructor(init: WriteBehindInit<Value>) {
    this.#init = init
  }

  /** The changes that are not written yet. */
  get waiting(): ReadonlyMap<string, Value | undefined> {
    return this.#waiting
  }

  /** True if the last write failed. */
  get isFailing(): boolean {
    return this.#isFailing
  }

  /** Undefined deletes the row. */
  set(key: string, value: Value | undefined): void {
    this.#waiting.set(key, value)
  }

  /** Writes the waiting changes. After a failure they wait for the next call. Never rejects. */
  flush(): Promise<void> | undefined {
    if (this.#waiting.size > 0)
      this.#writing ??= this.#write().finally(() => {
        this.#writing = undefined
      })
    return this.#writing
  }

  async #write(): Promise<void> {
    try {
      while (this.#waiting.size > 0) {
        const changes = [...this.#waiting]
        await this.#init.write(changes)
        for (const [key, value] of changes) if (this.#waiting.get(key) === value) this.#waiting.delete(key)
      }
      this.#isFailing = false
    } catch (error) {
      if (!this.#isFailing) this.#init.onFailure(error)
      this.#isFailing = true
    }
  }
}
