import { format } from 'node:util'
import type { ComponentLogger, Logger } from '@libp2p/interface'
import type { Log } from '@rollcall/core'

/** Placeholders specific to libp2p: error, peer id, multiaddr, base58, base32, base64, CID, key. */
const LIBP2P_PLACEHOLDERS = /%[epabtmck]/g

/**
 * Redirects the logs of libp2p. Errors become debug lines: a failed dial is an error for libp2p, but normal in a
 * cluster. Traces are discarded. Without this, libp2p prints to the console if DEBUG is set.
 */
export const quietLogger = (log: Log): ComponentLogger => ({ forComponent: (name) => loggerFor(name, log) })

const loggerFor = (component: string, log: Log): Logger => {
  const silent = (): void => undefined
  const error = (template: unknown, ...args: unknown[]): void => {
    const text = String(template instanceof Error ? template.message : template).replace(LIBP2P_PLACEHOLDERS, '%s')
    log.debug('libp2p error', { component, error: format(text, ...args.map(brief)) })
  }
  const newScope = (scope: string): Logger => loggerFor(`${component}:${scope}`, log)
  return Object.assign(silent, { error, trace: silent, enabled: false, newScope })
}

/** Formats a value on one line, without stack trace or object inspection. */
const brief = (value: unknown): string => (value instanceof Error ? `${value.name}: ${value.message}` : String(value))
