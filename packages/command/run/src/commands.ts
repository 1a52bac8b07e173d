/** The commands of this package. Each is loaded only when it is needed. */
import type { LoadVerb } from '@rollcall/connection'

export const COMMANDS = {
  run: async () => (await import('./run-command.ts')).run,
  deregister: async () => (await import('./deregister.ts')).deregister,
} satisfies Record<string, LoadVerb>
