/** Writes one backup for each day into `node.backup_dir`, and keeps those of a week. */
import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock, Log } from '@rollcall/core'
import { saveBackup } from '@rollcall/data'

interface NightlyInit {
  readonly folder: string
  readonly clock: Clock
  readonly log: Log
  /** A node that has yet to sync would leave an empty backup for that day. */
  readonly isReady: () => boolean
  /** Gets undefined after a backup that has succeeded. */
  readonly onProblem: (problem: string | undefined) => void
  readonly backup: () => AsyncIterable<Uint8Array>
}

export const KEPT = 7
const CHECK_MS = 10_000
export const RETRY_MS = 3_600_000
const OWN_FILE = /^rollcall-\d{4}-\d\d-\d\d\.backup$/
/** What a node leaves behind if it is killed while it writes. */
const DRAFT = /^rollcall-\d{4}-\d\d-\d\d\.backup\.\d+\.unverified/

/** Returns the function that stops it. A node that was down at midnight makes the backup of the day when it is back. */
export const startNightlyBackups = (init: NightlyInit): (() => Promise<void>) => {
  const { clock, folder, onProblem } = init
  const stopping = new AbortController()
  let running = Promise.resolve()
  let cancel = (): void => undefined
  const checkAfter = (delayMs: number): void => {
    if (stopping.signal.aborted) return
    cancel = clock.schedule(delayMs, () => {
      running = backUpIfDue(init, stopping.signal).then(
        () => checkAfter(CHECK_MS),
        ({ message }: Error) => {
          if (!stopping.signal.aborted)
            onProblem(`cannot write its backup into ${folder}, and retries each hour: ${message}`)
          checkAfter(RETRY_MS)
        },
      )
    })
  }
  checkAfter(CHECK_MS)
  return () => {
    stopping.abort()
    cancel()
    return running
  }
}

const backUpIfDue = async (init: NightlyInit, stop: AbortSignal): Promise<void> => {
  const { folder, clock, log, isReady, backup, onProblem } = init
  const name = `rollcall-${new Date(clock.wallMs()).toISOString().slice(0, 10)}.backup`
  const file = join(folder, name)
  if (existsSync(file) || !isReady()) return
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const names = await readdir(folder)
  for (const draft of names.filter((one) => DRAFT.test(one))) await rm(join(folder, draft))
  const { bytes } = await saveBackup(until(stop, backup()), file, { overwrite: true })
  log.info('nightly backup written', { file, bytes })
  onProblem(undefined)
  const earlier = names.filter((one) => OWN_FILE.test(one) && one < name).sort()
  for (const old of earlier.slice(0, 1 - KEPT)) await rm(join(folder, old))
}

/** A large store takes longer than a node has to stop. */
async function* until(stop: AbortSignal, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    stop.throwIfAborted()
    yield chunk
  }
}
