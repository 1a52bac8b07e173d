/** Offers MCP servers whose tools a test can change, through a watcher in this process. */
import { join } from 'node:path'
import { targetOf, watch } from '../../packages/calls/watcher/src/index.ts'

interface Setup {
  readonly registry: string
  /** Of a team. */
  readonly token: string
  readonly folder: string
}

/** The watcher is named `rack-1`, and notices a change of tools within a second. */
export const offer = ({ registry, token, folder }: Setup, services: readonly object[]): ReturnType<typeof watch> => {
  const targets = services.map((one) => targetOf({ callable: true, interval: '1s', refresh: '1s', ...one }))
  return watch({
    registries: [registry],
    token,
    key: join(folder, 'watcher.json'),
    name: 'rack-1',
    sources: [{ name: 'test', follow: async (listener) => listener.want(targets) }],
  })
}
