/**
 * Keeps the name of a watcher beside its key, because the keys of its entries derive from both and a container gets a new
 * host name at each start.
 *
 * Each name is one file in the folder `KEY.watchers`. A running watcher touches its file, so that another one with the same
 * key takes a name of its own. A file is taken by renaming it, which only one of two watchers can do.
 */
import { randomUUID } from 'node:crypto'
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pause, systemClock } from '@rollcall/client'
import { foldText, parseJsonObject, textsIn } from '@rollcall/protocol'
import { messageOf } from '../event.ts'

export interface NameRequest {
  readonly keyPath: string
  /** Name of the machine or engine, and of a watcher that has no name yet. */
  readonly host: string
  /** Id of the Docker engine, which outlives its name. Each engine has other containers, and so another watcher. */
  readonly engine?: string | undefined
  /** Names of the sources. A watcher of other sources is another watcher. */
  readonly sources: readonly string[]
  readonly warn: (problem: string) => void
}

export interface HeldName {
  readonly name: string
  /** Lets the next watcher take the name without waiting. Never rejects. */
  release(): Promise<void>
}

interface Saved {
  readonly path: string
  readonly name: string
  readonly host: string
  readonly engine: string | undefined
  readonly sources: readonly string[]
  readonly touchedAtMs: number
}

const TOUCH_MS = 3_000
/** A watcher that has missed this many touches is gone. */
const TOUCHES_MISSED = 3
/** A file that is this much older needs no observation, even if the clock of its machine was off. */
const TOUCHES_LONG_AGO = 100
const [HELD, FREE] = ['.held', '.free']

const folderOf = (keyPath: string): string => `${keyPath}.watchers`

/** Returns the name of the host if nothing can be saved, with a warning. */
export const holdName = async (request: NameRequest): Promise<HeldName> => {
  try {
    await mkdir(folderOf(request.keyPath), { recursive: true })
    for (;;) {
      const held = await tryToHold(request)
      if (held !== undefined) return held
    }
  } catch (error) {
    request.warn(
      `cannot save the name of the watcher: ${messageOf(error)}; if its host name can change, give it one with --watcher`,
    )
    return { name: request.host, release: async () => undefined }
  }
}

/** Returns the names that watchers with this key have saved. */
export const savedNames = async (keyPath: string): Promise<readonly string[]> => [
  ...new Set((await readAll(folderOf(keyPath))).map(({ name }) => name)),
]

/** Returns undefined if another watcher was faster. */
const tryToHold = async (request: NameRequest): Promise<HeldName | undefined> => {
  const { keyPath, host, engine, sources } = request
  const all = await readAll(folderOf(keyPath))
  const alike = all.filter((saved) => saved.sources.some((source) => sources.includes(source)))
  const earlier =
    alike.find((saved) => saved.host === host) ?? (await findUnused(alike.filter((saved) => saved.engine === engine)))
  const name = earlier?.name ?? unusedName(all.find((saved) => saved.host === host)?.name ?? host, alike)
  const base = join(folderOf(keyPath), randomUUID())
  const path = base + HELD
  const isWritten = await writeFile(base, `${JSON.stringify({ name, host, engine, sources })}\n`).then(
    () => true,
    async (error: unknown) => {
      await rm(base, { force: true })
      // On a full disk, the earlier file can still be taken as it is.
      if (earlier === undefined) throw error
      return false
    },
  )
  const isTaken = earlier !== undefined && !(await unlessMissing(rename(earlier.path, path).then(() => true)))
  if (isTaken) return rm(base, { force: true }).then(() => undefined)
  await (isWritten ? rename(base, path) : utimes(path, new Date(), new Date()))
  // The file is gone if a later watcher of this host has taken it over.
  const timer = setInterval(() => Promise.allSettled([utimes(path, new Date(), new Date())]), TOUCH_MS).unref()
  const release = async (): Promise<void> => {
    clearInterval(timer)
    await Promise.allSettled([rename(path, base + FREE)])
  }
  return { name, release }
}

/** Clocks differ between machines, so a recent file is watched until it is touched or too many touches are missing. */
const findUnused = async (all: readonly Saved[]): Promise<Saved | undefined> => {
  const isLongAgo = ({ touchedAtMs }: Saved): boolean => Date.now() - touchedAtMs > TOUCHES_LONG_AGO * TOUCH_MS
  const unused = all.find((saved) => saved.path.endsWith(FREE) || isLongAgo(saved))
  if (unused !== undefined) return unused
  let untouched = all
  for (let step = 0; step < 10 * TOUCHES_MISSED && untouched.length > 0; step++) {
    await pause(systemClock, TOUCH_MS / 10)
    const now = await Promise.all(untouched.map(({ path }) => unlessMissing(stat(path))))
    // Its watcher has just stopped, or another has taken it. Trying to take it starts the search again.
    const moved = untouched.find((_, at) => now[at] === undefined)
    if (moved !== undefined) return moved
    untouched = untouched.filter(({ touchedAtMs }, at) => now[at]?.mtimeMs === touchedAtMs)
  }
  return untouched[0]
}

const unusedName = (wanted: string, used: readonly Saved[]): string => {
  for (let number = 1; ; number++) {
    const name = number === 1 ? wanted : `${wanted}-${number}`
    if (!used.some((saved) => foldText(saved.name) === foldText(name))) return name
  }
}

const readAll = async (folder: string): Promise<readonly Saved[]> => {
  const files = (await unlessMissing(readdir(folder))) ?? []
  const all = await Promise.all(
    files
      .filter((file) => file.endsWith(HELD) || file.endsWith(FREE))
      .map((file) => unlessMissing(read(join(folder, file)))),
  )
  // A file that was renamed meanwhile is there under another name.
  if (all.includes(undefined)) return readAll(folder)
  return all.flatMap((saved) => saved ?? []).sort((a, b) => b.touchedAtMs - a.touchedAtMs)
}

/** Returns nothing for a damaged file. */
const read = async (path: string): Promise<readonly Saved[]> => {
  const [text, { mtimeMs }] = await Promise.all([readFile(path, 'utf8'), stat(path)])
  const { name, host, engine, sources } = parseJsonObject(text) ?? {}
  if (typeof name !== 'string' || typeof host !== 'string') return []
  return [
    {
      path,
      name,
      host,
      engine: typeof engine === 'string' ? engine : undefined,
      sources: textsIn(sources),
      touchedAtMs: mtimeMs,
    },
  ]
}

const unlessMissing = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
