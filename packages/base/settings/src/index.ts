/** Describes settings. Every command loads this package, so it imports little. */
export * from './config.ts'
export * from './formats.ts'
export * from './multiaddr.ts'
export * from './node-settings.ts'
export * from './property-name.ts'
export type * from './setting.ts'
export * from './version.ts'
