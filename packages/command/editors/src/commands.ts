/** The commands of this package. Each is loaded only when it is needed. */
import type { LoadVerb } from '@rollcall/connection'

export const COMMANDS = {
  importFiles: async () => (await import('./import/command.ts')).importFiles,
  connect: async () => (await import('./connect/command.ts')).connect,
  mcp: async () => (await import('./bridge/command.ts')).mcp,
} satisfies Record<string, LoadVerb>
