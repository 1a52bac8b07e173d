/**
 * A rollcall node as one process: configuration, wiring, start and stop.
 *
 * @example
 * process.exitCode = await runNode({ config: '/etc/rollcall/node.toml', set: ['log.level=debug'] })
 */

export { VERSION } from '@rollcall/settings'
export * from './admin-tokens.ts'
export * from './config/index.ts'
export { checkAccess } from './default-access.ts'
export * from './membership/index.ts'
export * from './rekey/make-handover.ts'
export * from './rekey/review.ts'
export * from './run.ts'
export * from './start.ts'
export * from './start-error.ts'
export * from './telemetry/index.ts'
export { openTls } from './tls-files.ts'
