/** Reads the skills of a server in a session of the watcher, when an admin reviews them or a read must be checked (Q5b). */
import { isUtf8 } from 'node:buffer'
import type { Clock } from '@rollcall/client'
import {
  announcesSkills,
  errorIn,
  fingerprintOfSkill,
  type Json,
  type JsonObject,
  mcpRequest,
  objectAt,
  RPC_CODE,
  type SkillFile,
} from '@rollcall/protocol'
import { hideSecrets, type McpClient, withoutSecrets } from '@rollcall/upstream'
import { LruMap } from '@rollcall/utils'
import { atMost } from '../at-most.ts'
import { dependsOnCaller, WatcherAccess } from '../logins/access.ts'
import { WATCHER } from '../logins/caller-values.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { CalledServer } from '../sessions/called-server.ts'
import { bytesIn, digestOf } from './contents.ts'
import { KnownSkills, SKILL_CHARS_MAX } from './known-skills.ts'

/** A node waits 5 s. A reading that takes longer goes on, and the next review gets what it has found. */
const ANSWER_MS = 4_000
const READING_MS = 60_000
/** The pause before a caller's request causes another reading, if none has succeeded. */
const RETRY_MS = 60_000
/** The dashboard asks what waits in all services after each event of the registry. */
const FRESH_MS = 10_000
const PAGES_MAX = 1_000
/** Limits of the texts that one review shows. */
export const TEXT_BYTES = { ofFile: 256 * 1024, ofAll: 1024 * 1024 } as const

type Ask = (method: string, params: JsonObject) => Promise<JsonObject | undefined>

interface Reading {
  isListed: boolean
  done?: Promise<unknown>
}

export class SkillReader {
  readonly known: KnownSkills = new KnownSkills()
  readonly #clock: Clock
  readonly #logins: ServerLogins
  /** By digest. False for a file that is no text, or has a secret of the owner. */
  readonly #texts = new LruMap<string, string | false>(2 * TEXT_BYTES.ofAll, { sizeOf: (text) => String(text).length })
  /** By whether they read texts too. Requests that arrive meanwhile share them. */
  readonly #readings = new Map<boolean, Reading>()
  #listedAtMs: number | undefined
  #nextTryMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, logins: ServerLogins) {
    this.#clock = clock
    this.#logins = logins
  }

  /** A client can have the entry of a skill from another replica, or from before this watcher started. Never rejects. */
  async readOnce(server: CalledServer): Promise<void> {
    if (this.#listedAtMs !== undefined || this.#clock.monotonicMs() < this.#nextTryMs) return
    await this.#read(server)
    this.#nextTryMs = this.#clock.monotonicMs() + RETRY_MS
  }

  /** Never rejects. @param approved fingerprints. If they are given, the answer has the texts of the files, by digest. */
  async report(server: CalledServer, approved: readonly string[] | undefined): Promise<JsonObject> {
    const isFresh = this.#listedAtMs !== undefined && this.#clock.monotonicMs() - this.#listedAtMs < FRESH_MS
    const isListed = (isFresh && approved === undefined) || (await this.#read(server, approved))
    const { current, earlier } = this.known.versions()
    const files = approved === undefined ? [] : this.#filesToShow(approved)
    const texts = files.map(({ digest }) => [digest, this.#texts.get(digest)]).filter(([, text]) => text !== false)
    return { skills: current, earlier_skills: earlier, texts: Object.fromEntries(texts), is_listed: isListed }
  }

  /** Returns false if the server has not given its whole list in time. */
  async #read(server: CalledServer, approved?: readonly string[]): Promise<boolean> {
    const hasTexts = approved !== undefined
    const reading = this.#readings.get(hasTexts) ?? { isListed: false }
    this.#readings.set(hasTexts, reading)
    reading.done ??= Promise.allSettled([this.#visit(server, reading, approved)]).then(() =>
      this.#readings.delete(hasTexts),
    )
    await atMost(this.#clock, ANSWER_MS, reading.done)
    return reading.isListed
  }

  async #visit(server: CalledServer, reading: Reading, approved: readonly string[] | undefined): Promise<void> {
    const onListed = (entries: readonly Json[]): void => {
      this.known.replace(entries)
      this.#listedAtMs = this.#clock.monotonicMs()
      reading.isListed = true
    }
    // Starting a process is too much for learning that it has no skills.
    if (server.local?.hasSkills === false && this.known.uris.length === 0) return onListed([])
    const logins = this.#logins
    const identity = dependsOnCaller(logins) ? new WatcherAccess(logins, logins.kind && logins.reader()) : undefined
    if (server.local !== undefined && logins.kind !== undefined && identity?.credential === undefined) return
    const signal = AbortSignal.timeout(READING_MS)
    const link = await server.open({ caller: WATCHER.caller, identity }, true, signal)
    try {
      const client = link.client as McpClient
      if (!announcesSkills(client.greeting.capabilities)) return onListed([])
      const ask = askerOf(client, signal)
      const secrets = [...(server.target.secrets ?? []), ...(identity?.secrets ?? [])]
      onListed(withoutSecrets(await entriesOf(ask, this.known.uris), secrets))
      if (approved !== undefined) await this.#readTexts(ask, approved, secrets)
    } finally {
      await link.release()
    }
  }

  async #readTexts(ask: Ask, approved: readonly string[], secrets: readonly string[]): Promise<void> {
    const running = new Set(this.known.versions().current.flatMap(({ resources }) => resources))
    for (const file of this.#filesToShow(approved).filter((one) => running.has(one))) {
      if (this.#texts.has(file.digest)) continue
      const [read] = await Promise.allSettled([ask('resources/read', { uri: file.uri })])
      // The review warns of a file that it cannot show.
      if (read.status === 'rejected') continue
      const items = [read.value?.contents].flat().map((item) => bytesIn(objectAt(item)))
      const bytes = items.find((one) => one.length === file.size && digestOf(one) === file.digest)
      if (bytes === undefined) continue
      const text = bytes.toString()
      // A model gets the whole file, so an admin must not be shown one with parts hidden.
      this.#texts.set(file.digest, isUtf8(bytes) && hideSecrets(text, secrets) === text && text)
    }
  }

  /** The skills that wait come first. The others are there for the difference, now or after their next change. */
  #filesToShow(approved: readonly string[]): readonly SkillFile[] {
    const { current, earlier } = this.known.versions()
    const fingerprints = new Set(approved)
    const { waiting = [], running = [] } = Object.groupBy(current, (skill) =>
      fingerprints.has(fingerprintOfSkill(skill)) ? 'running' : 'waiting',
    )
    const replaced = earlier.filter((skill) => fingerprints.has(fingerprintOfSkill(skill)))
    const files: SkillFile[] = []
    let bytesLeft: number = TEXT_BYTES.ofAll
    for (const file of [...waiting, ...replaced, ...running].flatMap(({ resources }) => resources)) {
      if (file.size < 0 || file.size > Math.min(TEXT_BYTES.ofFile, bytesLeft)) continue
      bytesLeft -= file.size
      files.push(file)
    }
    return files
  }
}

/** The function returns undefined if the server has no such skill or file, and throws at any other error. */
const askerOf =
  (client: McpClient, signal: AbortSignal): Ask =>
  async (method, params) => {
    const response = await client.ask(mcpRequest(method, params), { signal })
    const error = errorIn(response)
    if (error !== undefined && error.code !== RPC_CODE.invalidParams) throw new Error(error.message)
    return error === undefined ? objectAt(response.value, 'result') : undefined
  }

/** @param seen URIs of skills that the server has had. It is asked for those that its list lacks. @throws Error */
const entriesOf = async (ask: Ask, seen: readonly string[]): Promise<readonly Json[]> => {
  const entries: Json[] = []
  let chars = 0
  let params: JsonObject | undefined = {}
  for (let pages = 1; params !== undefined; pages++) {
    const { skills, nextCursor = null }: JsonObject = (await ask('skills/list', params)) ?? {}
    if (!Array.isArray(skills)) throw new Error('the server has answered skills/list without a list')
    chars += JSON.stringify(skills).length
    if (chars > SKILL_CHARS_MAX || pages > PAGES_MAX) throw new Error('the server lists too many skills')
    for (const entry of skills) entries.push(entry)
    params = nextCursor === null ? undefined : { cursor: nextCursor }
  }
  const listed = new Set(entries.map((entry) => objectAt(entry).uri))
  for (const uri of seen.filter((one) => !listed.has(one)))
    entries.push((await ask('skills/get', { uri }))?.skill ?? null)
  return entries
}
