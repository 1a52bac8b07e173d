/** Checks `rollcall run --docker` on the real engine. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { type Entity, RollcallClient } from '@rollcall/client'
import { atDesk, type Running } from '../../packages/command/cli/test/command.ts'
import { until } from './view.ts'

const WAIT_MS = 60_000
const SERVER = "require('http').createServer((_, answer) => answer.end()).listen(80)"

export interface LabelsInit {
  readonly docker: (args: readonly string[]) => Promise<string>
  /** Has Node.js. */
  readonly image: string
  readonly project: string
  readonly registry: string
}

/** Returns the address of the engine that runs the containers of the test. */
export const engineOf = async (docker: LabelsInit['docker']): Promise<string> =>
  (await docker(['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}'])).trim()

/** The watcher reaches the engine through a relay, which the check cuts. */
export const checkLabels = ({ docker, image, project, registry }: LabelsInit): Promise<void> =>
  atDesk(async (desk) => {
    const engine = (await engineOf(docker)).replace('unix://', '')
    const sockets: Socket[] = []
    const relay = createServer((near) => {
      const far = connect(engine)
      for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined))
      near.pipe(far).pipe(near)
    })
    const open = () => once(relay.listen(desk.path('engine.sock')), 'listening')
    const cut = (): void => {
      relay.close()
      for (const socket of sockets.splice(0)) socket.destroy()
    }
    const containers: string[] = []
    const start = async (replica: number, version: string): Promise<string> => {
      const compose = { project, service: 'labelled', 'container-number': replica }
      const labels = [
        ...Object.entries(compose).map(([key, value]) => `com.docker.compose.${key}=${value}`),
        ...[`rollcall.version=${version}`, 'rollcall.interval=1s', 'rollcall.port=80'],
      ]
      const flags = [...labels.flatMap((label) => ['-l', label]), '--no-healthcheck', '--entrypoint=node']
      const id = (await docker(['run', '-d', ...flags, image, '-e', SERVER])).trim()
      containers.push(id)
      return id
    }
    let watcher: Running | undefined
    const client = new RollcallClient({ registries: [registry] })
    const listed = async (): Promise<readonly Entity[]> =>
      (await client.search({ name: 'labelled', status: 'any' })).results
    const shows = (expected: string): Promise<number> =>
      until(WAIT_MS, async () => {
        const seen = (await listed()).map(({ version, state }) => `${version} ${state}`).sort()
        return seen.join(', ') === expected || `expected ${expected}, got ${seen.join(', ')}; ${watcher?.stderr}`
      })
    const ids = async (): Promise<string[]> => (await listed()).map(({ entity_id: id }) => id).sort()
    try {
      await open()
      watcher = desk.start(['run', '--docker', '--registry', registry], {
        DOCKER_HOST: `unix://${desk.path('engine.sock')}`,
      })
      const [first, second] = await Promise.all([start(1, 'a'), start(2, 'b')])
      await shows('a healthy, b healthy')
      const before = await ids()
      await docker(['rm', '-f', first])
      await shows('a stopped, b healthy')
      await start(1, 'c')
      await shows('b healthy, c healthy')
      cut()
      await watcher.printed(/lost the watch .*ENOENT/)
      await shows('b healthy, c healthy')
      // The checks go on without the engine, and the next list shows what happened meanwhile.
      await docker(['rm', '-f', second])
      await shows('b failed, c healthy')
      await start(2, 'd')
      await open()
      await shows('c healthy, d healthy')
      assert.deepEqual(await ids(), before)
      watcher.kill('SIGTERM')
      assert.doesNotMatch((await watcher.ended).stdout, /deregistered/)
      await shows('c unknown, d unknown')
    } finally {
      cut()
      await Promise.allSettled(containers.map((id) => docker(['rm', '-f', id])))
    }
  })
