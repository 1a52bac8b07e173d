/** Serves the review with which `rollcall cluster rekey` begins. */
import { defineModule } from '@rollcall/module/declaration'

export const rekey = defineModule({
  name: 'rekey',
  settings: [],
  requestProtocol: '/rollcall/own-tokens/1',
  create: async (host) => (await import('./part.ts')).createPart(host),
})
