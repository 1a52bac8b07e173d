export type LogFields = Readonly<Record<string, unknown>>

/** Structured logger. Unlike in pino, the message comes before the fields. */
export interface Log {
  debug(message: string, fields?: LogFields): void
  info(message: string, fields?: LogFields): void
  warn(message: string, fields?: LogFields): void
  error(message: string, fields?: LogFields): void
}
