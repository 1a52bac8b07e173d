/** A URL on loopback is an address only on its own machine, so the record of such an entry also says which machine that is (H2). */
import { hash } from 'node:crypto'
import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import { isLoopback, type WatcherProof } from '@rollcall/protocol'
import type { Target } from '../target.ts'

const MARK_CHARS = 16
const BOOT_ID = '/proc/sys/kernel/random/boot_id'

/** On Linux, each network namespace has a loopback of its own, and cloned machines often share a host name. */
const nameOfLoopback = (): string =>
  existsSync(BOOT_ID) ? readFileSync(BOOT_ID, 'utf8') + readlinkSync('/proc/self/ns/net') : hostname()

let mark: string | undefined

export const machineOf = ({ fields }: Target): Pick<WatcherProof, 'machine'> => {
  const url = URL.parse(String(fields.service_endpoint ?? fields.entity_url))
  if (url === null || !isLoopback(url.hostname.replace(/^\[|\]$/g, ''))) return {}
  mark ??= hash('sha256', nameOfLoopback()).slice(0, MARK_CHARS)
  return { machine: mark }
}
