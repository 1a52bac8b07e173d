/** What a node looks after between requests. Each failure is a problem of the cluster, because nobody may be reading this log. */
import { statfs } from 'node:fs/promises'
import type { Clock, Cluster, Log } from '@rollcall/core'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/index.ts'
import { startNightlyBackups } from './nightly-backups.ts'
import type { TlsFiles } from './tls-files.ts'

interface UpkeepInit {
  readonly config: Config
  readonly cluster: Cluster
  readonly tls: TlsFiles | undefined
  readonly clock: Clock
  readonly log: Log
  readonly backup: () => AsyncIterable<Uint8Array>
}

const DISK_CHECK_MS = 60_000
/** A disk is filling once it has less than both. A tenth of a large disk lasts for a long time. */
const FREE_SHARE_MIN = 0.1
const FREE_BYTES_MIN = 2 * 1024 ** 3
export const NOTICE_MS = 30 * 86_400_000

export const startUpkeep = (init: UpkeepInit, stack: ClosingStack): void => {
  const { config, tls } = init
  if (config.node.backupDir !== '' && config.node.mode === 'full') stack.push('nightly backups', watchBackups(init))
  stack.push('disk check', watchDisk(init))
  if (tls !== undefined) watchCertificate(init, tls)
}

const watchBackups = (init: UpkeepInit): (() => Promise<void>) => {
  const { config, cluster } = init
  let failure: string | undefined
  cluster.watchFor('backup_failed', () => failure)
  return startNightlyBackups({
    ...init,
    folder: config.node.backupDir,
    isReady: () => cluster.readiness('reads').ready,
    onProblem: (problem) => {
      failure = problem
    },
  })
}

const watchDisk = ({ config, cluster, clock, log }: UpkeepInit): (() => void) => {
  let space: string | undefined
  let cancel = (): void => undefined
  const measure = async (): Promise<void> => {
    const { bavail, blocks, bsize } = await statfs(config.node.dataDir)
    const isFilling = bavail < FREE_SHARE_MIN * blocks && bavail * bsize < FREE_BYTES_MIN
    space = isFilling ? `${Math.floor((100 * bavail) / blocks)} % of its space left` : undefined
  }
  const check = (): void => {
    cancel = clock.schedule(DISK_CHECK_MS, check)
    measure().catch((error: unknown) => log.warn('cannot measure the free space of the data directory', { error }))
  }
  cluster.watchFor('disk_filling', () => space)
  check()
  return () => cancel()
}

/** The certificates of a cluster usually end on the same day, and clients then reach no node. */
const watchCertificate = ({ cluster, clock }: UpkeepInit, tls: TlsFiles): void => {
  cluster.watchFor('file_unusable', () => tls.failure)
  cluster.watchFor('certificate_expiring', () => {
    if (tls.credentials === undefined) return undefined
    const { fromMs, toMs } = tls.validity
    // One that lasts only days is renewed by a program, which has yet to fail.
    const noticeMs = Math.min(NOTICE_MS, (toMs - fromMs) / 6)
    return toMs - clock.wallMs() < noticeMs ? new Date(toMs).toISOString() : undefined
  })
}
