/** The commands of this package. Each is loaded only when it is needed. */
import type { LoadVerb } from './verb.ts'

export const COMMANDS = {
  dashboard: async () => (await import('./login/dashboard.ts')).dashboard,
  login: async () => (await import('./login/login-command.ts')).login,
  logout: async () => (await import('./login/logout.ts')).logout,
  connections: async () => (await import('./login/connections.ts')).connections,
  contextAdd: async () => (await import('./contexts/context.ts')).contextAdd,
  contextUse: async () => (await import('./contexts/context.ts')).contextUse,
  contextList: async () => (await import('./contexts/context.ts')).contextList,
  contextRemove: async () => (await import('./contexts/context.ts')).contextRemove,
} satisfies Record<string, LoadVerb>
