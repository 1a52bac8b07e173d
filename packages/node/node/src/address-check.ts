/** Finds an address in the settings that this machine does not have, before a node is stopped for them. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { ListenError, listenAt } from '@rollcall/http'
import type { Config } from './config/settings.ts'

/** Returns why the node could not listen. It tries any free port, because the running node still has the real ones. */
export const addressProblem = async ({ http, relay, dns, metrics }: Config): Promise<string | undefined> => {
  try {
    for (const [section, { listen }] of Object.entries({ http, relay, dns, metrics })) {
      if (listen === '') continue
      await listenAt(`${section}.listen`, listen, async ({ host }) => {
        const server = createServer().listen(0, host)
        await once(server, 'listening')
        server.close()
      })
    }
    return undefined
  } catch (error) {
    if (error instanceof ListenError) return error.message
    throw error
  }
}
