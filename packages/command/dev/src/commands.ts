/** The commands of this package. Each is loaded only when it is needed. */
import type { LoadVerb } from '@rollcall/connection'

export const COMMANDS = {
  dev: async () => (await import('./command.ts')).dev,
} satisfies Record<string, LoadVerb>
