/**
 * Some servers add tools a few seconds after the handshake, and announce that. So the process of a reading stays until the server has
 * settled, and later readings wait for the tools that were late, which would otherwise leave the registry each time.
 */
import type { Tool } from '@rollcall/protocol'
import type { Listed } from '@rollcall/upstream'
import { type Identity, isToolsChange, type McpClient, SETTLE_MS } from '@rollcall/upstream'

export class LateTools {
  /** A caller has needed the server before it had settled. */
  wasCutShort = false
  readonly #close: () => void
  #names: readonly string[] = []
  #late: readonly string[] = []
  /** The variables of the login with which the process has started. */
  #login: string | undefined
  #hasNews = false
  #timer: NodeJS.Timeout | undefined

  /** @param close ends the process of the reading. */
  constructor(close: () => void) {
    this.#close = close
  }

  /** Takes a process that has just started. */
  follow(client: McpClient, identity: Identity | undefined, onChange: () => void): void {
    this.#login = JSON.stringify(identity?.env)
    this.wasCutShort = false
    client.channel.ended.addEventListener('abort', () => this.#keepFor(undefined))
    client.listeners.add((message) => {
      if (!isToolsChange(message) || client.settlesInMs === 0) return
      this.#hasNews = true
      if (this.#timer !== undefined) this.#keepFor(SETTLE_MS)
      onChange()
    })
  }

  /** Call it before a reading. Returns true if that should ask the process of the last one, which has announced a change. */
  takeNews(identity: Identity | undefined): boolean {
    const hasNews = this.#hasNews && this.#timer !== undefined && this.#login === JSON.stringify(identity?.env)
    this.#hasNews = false
    this.#keepFor(undefined)
    return hasNews
  }

  readonly isComplete = ({ tools = [] }: Listed): boolean =>
    this.#late.every((late) => tools.some(({ name }) => name === late))

  /** Call it after a reading that has found tools. @param wasNews as `takeNews` has said. */
  onRead(client: McpClient, tools: readonly Tool[], wasNews: boolean): void {
    const names = tools.map(({ name }) => name)
    this.#late = names.filter((name) => this.#late.includes(name) || (wasNews && !this.#names.includes(name)))
    this.#names = names
    if (client.settlesInMs > 0) this.#keepFor(this.#hasNews ? SETTLE_MS : client.settlesInMs)
  }

  get isKeeping(): boolean {
    return this.#timer !== undefined
  }

  #keepFor(ms: number | undefined): void {
    clearTimeout(this.#timer)
    this.#timer = ms === undefined ? undefined : setTimeout(this.#close, ms)
  }
}
