/** What one person has given to the watcher for one server. */
import type { Grant } from './oauth.ts'

/** As it is in its file. */
export interface Saved {
  readonly format: 1
  /** A hash of team, name and id of the instance. */
  readonly service: string
  /** A hash of the address or the command for which it was given. */
  readonly server: string
  /** The subject of the person who gave it. */
  readonly caller: string
  readonly callerName?: string | undefined
  /** It stands for all callers. */
  readonly isShared: boolean
  /** Its person belongs to the team of the service, so the tools are read with it. */
  readonly isOfMember: boolean
  /** As the node has told it at that moment. */
  readonly endedAtMs: number
  readonly connectedAtMs: number
  readonly usedAtMs: number
  readonly key?: string
  readonly grant?: Grant
}

let created = 0

export class Credential {
  /** Tells a new login from the one that it replaces. */
  readonly serial = ++created
  saved: Saved
  /** The server has answered its latest use with 401. It is kept, because the fault may be the server's. */
  isRefused = false
  /** Scopes that the server has asked for beyond those of the grant. The next login asks for them too. */
  wantedScope: string | undefined
  /** Present while its tokens are being renewed and saved. */
  renewal: Promise<void> | undefined
  /** A request that is under way may still have it. */
  formerToken: string | undefined

  constructor(saved: Saved) {
    this.saved = saved
  }

  get secrets(): readonly string[] {
    const { key, grant } = this.saved
    const all = [key, grant?.accessToken, grant?.refreshToken, grant?.client.client_secret, this.formerToken]
    // Hiding a key such as `test` would damage every description that has this word, and so show the key.
    return all.filter((text): text is string => text !== undefined && text.length >= 8)
  }
}
