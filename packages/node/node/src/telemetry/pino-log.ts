import type { Log, LogFields } from '@rollcall/core'
import { type DestinationStream, type Logger, pino, stdSerializers } from 'pino'
import pretty from 'pino-pretty'
import { LineLimit } from './line-limit.ts'
import { maskedJsonLine, safeJsonLine } from './safe-line.ts'

export interface PinoLogInit {
  /** Minimum level. */
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  /** `auto`: pretty if standard output is a terminal, else JSON. */
  readonly format: 'auto' | 'json' | 'pretty'
  /** Added to every line. */
  readonly fields?: LogFields
  /** Returns the name of a node. Lines show it beside the id. */
  readonly nameOf?: (nodeId: string) => string | undefined
  /** Default: standard output. */
  readonly destination?: DestinationStream
}

const PRETTY = { ignore: 'pid,hostname,node', translateTime: 'SYS:HH:MM:ss', singleLine: true } as const

/**
 * Implements the log port with pino. Writes synchronously, so that the last lines before a crash are not lost. The
 * fields `error` and `err` include stack and causes.
 */
export class PinoLog implements Log {
  readonly #logger: Logger
  readonly #limit = new LineLimit()
  readonly #nameOf: PinoLogInit['nameOf']

  constructor(init: PinoLogInit) {
    const isPretty = init.format === 'pretty' || (init.format === 'auto' && process.stdout.isTTY === true)
    const options = {
      level: init.level,
      base: init.fields ?? {},
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label: string) => ({ level: label }) },
      hooks: { streamWrite: isPretty ? maskedJsonLine : safeJsonLine },
      serializers: { err: stdSerializers.errWithCause, error: stdSerializers.errWithCause },
    }
    const { destination } = init
    const stream = isPretty
      ? pretty({ ...PRETTY, colorize: process.stdout.isTTY === true, sync: true, destination: destination ?? 1 })
      : (destination ?? pino.destination({ dest: 1, sync: true }))
    this.#logger = pino(options, stream)
    this.#nameOf = init.nameOf
  }

  debug(message: string, fields: LogFields = {}): void {
    this.#logger.debug(fields, message)
  }

  info(message: string, fields: LogFields = {}): void {
    this.#limited('info', message, fields)
  }

  /** Like `info`, for lines of which none may be omitted. The caller limits their rate. */
  record(message: string, fields: LogFields): void {
    this.#logger.info(fields, message)
  }

  warn(message: string, fields: LogFields = {}): void {
    this.#limited('warn', message, fields)
  }

  error(message: string, fields: LogFields = {}): void {
    this.#logger.error(this.#named(fields), message)
  }

  #limited(level: 'info' | 'warn', message: string, fields: LogFields): void {
    if (!this.#logger.isLevelEnabled(level)) return
    const report = (omitted: number): void => this.#logger[level]({ omitted }, `${message} (more in the last minute)`)
    if (this.#limit.admits(message, report)) this.#logger[level](this.#named(fields), message)
  }

  #named(fields: LogFields): LogFields {
    return Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, this.#withName(value)]))
  }

  #withName(value: unknown): unknown {
    const name = typeof value === 'string' && value.startsWith('12D3KooW') ? this.#nameOf?.(value) : undefined
    return name === undefined || name === '' ? value : `${name} ${value}`
  }
}
