/** What a node looks after between requests, and warns of in its status: its nightly backup, and the end of its certificate. */
import { X509Certificate } from 'node:crypto'
import type { Clock, Cluster, Log } from '@rollcall/core'
import type { TlsSource } from '@rollcall/http'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/index.ts'
import { startNightlyBackups } from './nightly-backups.ts'

interface UpkeepInit {
  readonly config: Config
  readonly cluster: Cluster
  readonly tls: TlsSource | undefined
  readonly clock: Clock
  readonly log: Log
  readonly backup: () => AsyncIterable<Uint8Array>
}

const CHECK_MS = 60_000
export const NOTICE_MS = 30 * 86_400_000

export const startUpkeep = (init: UpkeepInit, stack: ClosingStack): void => {
  const { config, cluster, tls } = init
  const { name, mode, backupDir: folder } = config.node
  if (folder !== '' && mode === 'full') {
    const isReady = (): boolean => cluster.readiness('reads').ready
    const onProblem = (problem: string | undefined): void =>
      cluster.warn('backup_failed', problem && `${name} ${problem}`)
    stack.push('nightly backups', startNightlyBackups({ ...init, folder, isReady, onProblem }))
  }
  if (tls?.credentials !== undefined) stack.push('certificate check', watchCertificate(init, tls))
}

/** The certificates of a cluster usually end on the same day, and clients then reach no node. */
const watchCertificate = ({ config, cluster, clock }: UpkeepInit, tls: TlsSource): (() => void) => {
  let cancel = (): void => undefined
  const check = (): void => {
    const { validFromDate: from, validToDate: to } = new X509Certificate(tls.credentials?.cert ?? '')
    // One that lasts only days is renewed by a program, which has yet to fail.
    const noticeMs = Math.min(NOTICE_MS, (to.getTime() - from.getTime()) / 6)
    const text = `the TLS certificate of ${config.node.name} ends at ${to.toISOString()}; renew it, for a folder of \`rollcall cluster init\` as for an upgrade`
    cluster.warn('certificate_expiring', to.getTime() - clock.wallMs() < noticeMs ? text : undefined)
    cancel = clock.schedule(CHECK_MS, check)
  }
  check()
  return () => cancel()
}
