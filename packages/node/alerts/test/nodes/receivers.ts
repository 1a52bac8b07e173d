/** Real receivers on loopback: a webhook that verifies with the package `standardwebhooks`, and Debian's Alertmanager. */
import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Webhook } from 'standardwebhooks'
import { freePort } from '../../../../../test/e2e/support/free-port.ts'
import { killWithThisProcess } from '../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'

export const newSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`

export interface Arrival {
  readonly id: string
  readonly type: string
  readonly subject: string
  readonly name: string
  readonly atMs: number
}

/** Verifies what arrives at `/hook`. `/hangs` never answers, and `/fails` answers 500. */
export const startWebhook = async (
  beforeAnswer: (message: number) => Promise<void> = async () => undefined,
  host = '127.0.0.1',
) => {
  const secret = newSecret()
  const seen = { events: [] as Arrival[], keyUses: new Map(), messages: 0, invalid: 0, hanging: 0, authorization: '' }
  const server = createServer(async (request, response) => {
    if (request.url?.startsWith('/hangs')) return void seen.hanging++
    if (request.url?.startsWith('/fails')) return void response.writeHead(500).end()
    try {
      const message = new Webhook(secret).verify(await text(request), request.headers as Record<string, string>)
      const all = (message as { data: { events: Arrival[] } }).data.events
      // Setting up a cluster causes these, so they are kept apart from the incidents of a test.
      for (const event of all) if (event.type === 'key.used') seen.keyUses.set(event.id, event)
      const events = all.filter(({ id }) => !seen.keyUses.has(id))
      if (events.length === 0) return void response.writeHead(204).end()
      seen.events.push(...events.map((event) => ({ ...event, atMs: performance.now() })))
      seen.messages++
      seen.authorization = request.headers.authorization ?? ''
    } catch {
      seen.invalid++
      return void response.writeHead(401).end()
    }
    await beforeAnswer(seen.messages)
    response.writeHead(204).end()
  }).listen(0, host)
  await once(server, 'listening')
  const stop = (): void => {
    server.closeAllConnections()
    server.close()
  }
  return { url: `http://${host}:${(server.address() as AddressInfo).port}`, secret, seen, stop }
}

const PROGRAM = 'prometheus-alertmanager'

export const alertmanagerMissing: string | undefined =
  spawnSync(PROGRAM, ['--version']).status === 0 ? undefined : `${PROGRAM} is not installed`

export interface FiringAlert {
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

export const startAlertmanager = async () => {
  if (alertmanagerMissing !== undefined) throw new Error(alertmanagerMissing)
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-alertmanager-'))
  const [config, address] = [join(folder, 'config.yml'), `127.0.0.1:${await freePort()}`]
  await writeFile(config, 'route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n')
  const flags = [`--config.file=${config}`, `--storage.path=${folder}`, `--web.listen-address=${address}`]
  const child = spawn(PROGRAM, [...flags, '--cluster.listen-address='], { stdio: 'ignore' })
  killWithThisProcess(child)
  const url = `http://${address}`
  const firing = async (): Promise<FiringAlert[]> =>
    (await fetch(`${url}/api/v2/alerts`)).json() as Promise<FiringAlert[]>
  await until(30_000, 'start of Alertmanager', firing)
  const stop = async (): Promise<void> => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    await rm(folder, { recursive: true })
  }
  return { url, firing, stop }
}
