/** What a command has changed so far. If it then fails, the report begins with that, and says how to go on. */
import { RollcallError } from '@rollcall/client'

interface Change {
  /** Such as `revoked the token 4f0c9a1e77b2`. It must also read well after `may have`. */
  readonly what: string
  isSure: boolean
}

export interface ChangesSoFar {
  readonly made: readonly string[]
  /** Those whose answer is missing. */
  readonly unsure: readonly string[]
  readonly advice: string
}

const REPEAT = 'Repeat the command. If it then finds nothing to change, the change was made.'

export class Changes {
  /** How to go on if the command fails from now on. */
  advice: string = REPEAT
  readonly #all = new Set<Change>()
  #onFirst: (() => void) | undefined

  constructor(onFirst?: () => void) {
    this.#onFirst = onFirst
  }

  note(what: string): void {
    this.#add({ what, isSure: true })
  }

  /** Notes the change that one request makes. It counts as possible until the request has ended, and after a lost answer. */
  async follow<T>(what: string, request: Promise<T>, hasChanged: (answer: T) => boolean = () => true): Promise<T> {
    const change = { what, isSure: false }
    this.#add(change)
    try {
      const answer = await request
      if (hasChanged(answer)) change.isSure = true
      else this.#all.delete(change)
      return answer
    } catch (error) {
      if (!mayHaveWritten(error)) this.#all.delete(change)
      throw error
    }
  }

  /** Undefined if nothing has changed. */
  get soFar(): ChangesSoFar | undefined {
    if (this.#all.size === 0) return undefined
    const textsOf = (isSure: boolean): ReadonlySet<string> =>
      new Set([...this.#all].flatMap((change) => (change.isSure === isSure ? change.what : [])))
    const made = textsOf(true)
    return { made: [...made], unsure: [...textsOf(false).difference(made)], advice: this.advice }
  }

  #add(change: Change): void {
    this.#all.add(change)
    this.#onFirst?.()
    this.#onFirst = undefined
  }
}

const mayHaveWritten = (error: unknown): boolean =>
  error instanceof RollcallError ? error.mayHaveWritten : error instanceof Error && mayHaveWritten(error.cause)
