/**
 * A rollcall node as one process: configuration, wiring, start and stop.
 *
 * @example
 * process.exitCode = await runNode({ config: '/etc/rollcall/node.toml', set: ['log.level=debug'] })
 */

export { multiaddrOf, VERSION } from '@rollcall/settings'
export { addressProblem } from './address-check.ts'
export * from './admin-tokens.ts'
export * from './config/index.ts'
export { checkAccess } from './default-access.ts'
export { type Found as FoundHandover, handoverIn, readHandover } from './membership/follow-handover.ts'
export * from './membership/index.ts'
export * from './membership/make-handover.ts'
export type { Handover } from './rekey/handover-file.ts'
export * from './rekey/review.ts'
export * from './run.ts'
export * from './start.ts'
export * from './start-error.ts'
export * from './telemetry/index.ts'
export { openTls } from './tls-files.ts'
