/** The login by OpenID Connect. A node is only a resource server: it verifies tokens, and issues none. */
import { defineModule } from '@rollcall/module/declaration'
import { loginContradictions } from './relations.ts'
import { LOGIN_SETTINGS } from './settings.ts'

export const login = defineModule({
  name: 'login',
  settings: LOGIN_SETTINGS,
  problems: loginContradictions,
  create: async (host) => (await import('./part.ts')).createPart(host),
})
