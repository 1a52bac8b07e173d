/**
 * Checks which alerts two watchers of the real engine cause. `ROLLCALL_TEST_ROUNDS` is the number of deployments and of crashes.
 *
 * Each step compares all alerts since the start, so the wait for a later alert also reveals a late or repeated earlier one.
 */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { RollcallClient } from '@rollcall/client'
import { withOpenAccess } from '@rollcall/testkit'
import { atBuiltDesk, type Desk, type Running } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { engineOf, type LabelsInit } from './labels.ts'
import { type Replica, Replicas } from './replicas.ts'
import { seconds } from './seconds.ts'
import { askJson, readiness, until } from './view.ts'

const ROUNDS = Number(process.env.ROLLCALL_TEST_ROUNDS ?? 3)
const WAIT_MS = 60_000
const WATCHERS = ['east', 'west']

type Alert = Readonly<Record<'type' | 'name' | 'text' | 'container' | 'cause', string>>

export const checkIncidents = async ({ docker, project }: Pick<LabelsInit, 'docker' | 'project'>): Promise<string> => {
  assert.ok(Number.isInteger(ROUNDS) && ROUNDS > 0, 'ROLLCALL_TEST_ROUNDS must be a positive integer')
  const alerts: Alert[] = []
  const receiver = createServer(async (request, response) => {
    alerts.push(...((await json(request)) as { data: { events: Alert[] } }).data.events)
    response.end()
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const replicas = new Replicas(docker, project)
  const took: string[] = []
  const timed = async (what: string, step: () => Promise<void>): Promise<void> => {
    const startMs = performance.now()
    await step()
    took.push(`${what} in ${seconds(performance.now() - startMs)}`)
  }
  try {
    await atBuiltDesk(async (desk) => {
      const names = Array.from({ length: ROUNDS }, (_, index) => `worker-${index + 1}`)
      const [registry, shop, workers] = await Promise.all([
        startNode(desk, `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`),
        Promise.all([1, 2, 3].map((number) => replicas.start('shop', number, 'v0'))),
        Promise.all(names.map((name) => replicas.start(name, 1, 'v0'))),
      ])
      const scene = new Scene({ desk, registry, engine: await engineOf(docker), replicas, alerts, shop })
      for (const name of WATCHERS) scene.startWatcher(name)
      for (const replica of [...shop, ...workers]) await scene.seenByBoth(replica)
      await timed(`${ROUNDS} deployments`, async () => {
        for (let round = 0; round < ROUNDS; round++) await scene.deploy(round)
      })
      await timed(`${ROUNDS} crashes`, () => scene.crash(workers))
      await timed('2 lost watchers', async () => {
        await scene.loseWatcher('east')
        scene.startWatcher('east')
        await scene.shopIsWhole()
        await scene.loseWatcher('west')
      })
    })
  } finally {
    receiver.close().closeAllConnections()
    await replicas.removeAll()
  }
  return `${took.join(', ')}; ${alerts.length} alerts`
}

const startNode = async (desk: Desk, receiver: string): Promise<string> => {
  const address = `127.0.0.1:${await freePort()}`
  const mesh = `/ip4/127.0.0.1/tcp/${await freePort()}/ws`
  // A restarted watcher does not stay for long enough to count as recovered.
  const settings = [`alerts.webhook_url=${receiver}`, 'alerts.down_after_seconds=2', 'alerts.up_after_seconds=3600']
  const flags = ['--data', desk.path('node'), '--http', address, '--mesh', mesh]
  desk.start(['node', 'start', ...flags, ...withOpenAccess(settings).flatMap((setting) => ['--set', setting])])
  await until(WAIT_MS, () => readiness(`http://${address}`))
  return `http://${address}`
}

interface SceneInit {
  readonly desk: Desk
  readonly registry: string
  readonly engine: string
  readonly replicas: Replicas
  readonly alerts: readonly Alert[]
  /** The replicas of the service that is deployed. */
  readonly shop: readonly Replica[]
}

class Scene {
  readonly #init: SceneInit
  readonly #client: RollcallClient
  readonly #watchers = new Map<string, Running>()
  readonly #expected: string[] = []
  #shop: readonly Replica[]

  constructor(init: SceneInit) {
    this.#init = init
    this.#client = new RollcallClient({ registries: [init.registry] })
    this.#shop = init.shop
  }

  startWatcher(name: string): void {
    const { desk, registry, engine } = this.#init
    const flags = ['--watcher', name, '--key', desk.path(`${name}.json`), '--registry', registry]
    this.#watchers.set(name, desk.start(['run', '--docker', ...flags], { DOCKER_HOST: engine }))
  }

  seenByBoth({ service, container, url, version }: Replica): Promise<number> {
    return until(WAIT_MS, async () => {
      const { results } = await this.#client.search({ name: service, version, status: 'active' })
      const entries = results.filter(({ entity_url: at, state }) => at === url && state === 'healthy')
      const observers = entries.map(({ observed_by: name }) => name).sort()
      return observers.join() === WATCHERS.join() || `${container} ${version} is healthy for [${observers}]`
    })
  }

  /** Takes turns at three ways to deploy: one by one, all at once, and new containers before the old ones stop. */
  async deploy(round: number): Promise<void> {
    const { replicas } = this.#init
    const [old, version] = [this.#shop, `v${round + 1}`]
    const start = async (number: number): Promise<Replica> => {
      const replica = await replicas.start('shop', number, version)
      await this.seenByBoth(replica)
      return replica
    }
    const replace = (replica: Replica) => replicas.stop(replica).then(() => start(replica.number))
    const next: Replica[] = []
    if (round % 3 === 0) for (const replica of old) next.push(await replace(replica))
    else if (round % 3 === 1) next.push(...(await Promise.all(old.map(replace))))
    else {
      next.push(...(await Promise.all(old.map(({ number }) => start(number + old.length)))))
      await Promise.all(old.map((replica) => replicas.stop(replica)))
    }
    this.#shop = next
    await this.shopIsWhole()
    await this.#alerted()
  }

  async crash(workers: readonly Replica[]): Promise<void> {
    for (const [index, worker] of workers.entries()) {
      const code = await this.#init.replicas.crash(worker, index % 2 === 0 ? 'exit' : 'kill')
      this.#expected.push(`entity.down ${worker.service} ${worker.container} the container exited with code ${code}`)
    }
    await this.#alerted()
  }

  /** Kills a watcher, and compares the routes from then until its alert arrives. */
  async loseWatcher(name: string): Promise<void> {
    const routes = new Set([await this.#routes()])
    this.#watchers.get(name)?.kill('SIGKILL')
    this.#expected.push(`watcher.down ${name}`)
    await this.#alerted(async () => void routes.add(await this.#routes()))
    assert.equal(routes.size, 1, `the routes changed:\n${[...routes].join('\n')}`)
    assert.match(this.#init.alerts.at(-1)?.text ?? '', /other watchers still observe its/)
  }

  async shopIsWhole(): Promise<void> {
    for (const replica of this.#shop) await this.seenByBoth(replica)
    const urls = this.#shop.map(({ url }) => url).sort()
    await until(WAIT_MS, async () => {
      const { state, counts } = await this.#client.service('shop')
      const seen = `${state}, ${counts.healthy} of ${counts.total} at ${await this.#inConsul()}`
      return seen === `healthy, 3 of 3 at ${urls}` || `shop is ${seen}; its replicas are at ${urls}`
    })
  }

  /** Waits for as many alerts as are expected so far, and compares them. */
  async #alerted(meanwhile?: () => Promise<void>): Promise<void> {
    const received = (): string[] =>
      this.#init.alerts
        .filter(({ type }) => type !== 'alert.ended')
        .map(({ type, name, container, cause }) =>
          type === 'watcher.down' ? `${type} ${name}` : `${type} ${name} ${container} ${cause}`,
        )
    await until(WAIT_MS, async () => {
      await meanwhile?.()
      return received().length >= this.#expected.length || `expected [${this.#expected}], got [${received()}]`
    })
    assert.deepEqual(received().sort(), this.#expected.toSorted())
  }

  async #inConsul(): Promise<string[]> {
    const entries = Object.values(await askJson(`${this.#init.registry}/v1/health/service/shop?passing`))
    return (entries as { Service: { Address: string; Port: number } }[])
      .map(({ Service: { Address: host, Port: port } }) => `http://${host}:${port}`)
      .sort()
  }

  /** Returns the URLs in the views for Consul and Traefik, in any order. A failed request is a change, too. */
  #routes(): Promise<string> {
    const views = [this.#inConsul(), askJson(`${this.#init.registry}/v1/discovery/traefik`)]
    return Promise.all(views).then(
      (all) =>
        String(
          JSON.stringify(all)
            .match(/http:[^"]+/g)
            ?.sort(),
        ),
      String,
    )
  }
}
