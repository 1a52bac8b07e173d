/**
 * The plug by which a module joins a node.
 *
 * @example
 * import { defineModule } from '@rollcall/module/declaration'
 *
 * export const greeting = defineModule({
 *   name: 'greeting',
 *   settings: [{ key: 'greeting.text', kind: 'text', default: 'Hello', reason: 'Shown to visitors.' }] as const,
 *   create: async (host) => (await import('./part.ts')).createPart(host),
 * })
 */

export type * from './calls.ts'
export * from './cards.ts'
export type * from './encoder.ts'
export * from './finder.ts'
export type * from './host.ts'
export * from './module.ts'
export * from './namesakes.ts'
export * from './parts.ts'
export * from './route.ts'
export * from './rows.ts'
export * from './rules.ts'
export * from './tools-diff.ts'
