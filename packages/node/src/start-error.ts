/** Converts startup failures to messages that say what to do. */
import { StoreError } from '@rollcall/core'
import type { Config } from './config/index.ts'
import { NodeKeyError } from './key.ts'
import { ClusterKeyError } from './membership/index.ts'

export class StartError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'StartError'
  }
}

/** Step of the startup that failed. */
export type Stage =
  | 'data directory'
  | 'membership'
  | 'mesh settings'
  | 'state'
  | 'mesh.listen'
  | 'http.tls_certificate_file'
  | 'http.listen'
  | 'metrics.listen'
  | 'dns.listen'
  | 'relay.listen'

/** Creates the error for a failed stage. */
export const startError = (stage: Stage, error: unknown, config: Config): StartError => {
  return new StartError(sentence(stage, error, reasonOf(error), config), { cause: error })
}

/** Returns one line of the error message. libp2p reports several lines with the reason after the first "Error:". */
const reasonOf = (error: unknown): string => {
  const text = error instanceof Error ? error.message : String(error)
  const [first = ''] = text.split('\n')
  return /^.*\bError: (.+)$/m.exec(text)?.[1] ?? first
}

const sentence = (stage: Stage, error: unknown, reason: string, config: Config): string => {
  if (error instanceof NodeKeyError || error instanceof ClusterKeyError) return error.message
  if (error instanceof StoreError) return storeSentence(error, config.node.dataDir)
  switch (stage) {
    case 'data directory':
      return `cannot use data directory ${config.node.dataDir}: ${reason}`
    case 'http.listen':
      return addressSentence(`http.listen ${config.http.listen}`, error, reason)
    case 'metrics.listen':
      return addressSentence(`metrics.listen ${config.metrics.listen}`, error, reason)
    case 'dns.listen':
      return addressSentence(`dns.listen ${config.dns.listen}`, error, reason)
    case 'relay.listen':
      return addressSentence(`relay.listen ${config.relay.listen}`, error, reason)
    case 'mesh.listen':
      return addressSentence(`mesh.listen ${config.mesh.listen}`, error, reason)
    default:
      return `failed to start (${stage}): ${reason}`
  }
}

const addressSentence = (address: string, error: unknown, reason: string): string =>
  hasCode(error, 'EADDRINUSE')
    ? `${address} is already in use. Stop the other program or choose another address.`
    : `cannot listen on ${address}: ${reason}`

/** Says why a store cannot be opened, and what to do. */
export const storeSentence = (error: StoreError, dataDir: string): string => {
  switch (error.code) {
    case 'locked':
      return `data directory ${dataDir} is in use by another node. Stop that node or choose another directory with --data.`
    case 'too_new':
      return `a newer version of rollcall wrote the store in ${dataDir}. Run that version or choose another data directory.`
    case 'corrupt':
      return `the store in ${dataDir} is damaged (${error.message}). Move it away: the node restores its entries from the other nodes. Without other nodes, restore a backup with --force.`
    default:
      return `cannot open the store in ${dataDir}: ${error.message}`
  }
}

/** Matches system error codes. libp2p keeps the code only in the message. */
const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && (('code' in error && error.code === code) || error.message.includes(code))
