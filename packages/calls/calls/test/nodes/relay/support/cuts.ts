/** Makes calls through two nodes while their connections are cut, and compares what the caller saw with what ran. */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import type { RunningNode } from '@rollcall/node'
import { freePort } from '../../../../../../../test/e2e/support/free-port.ts'
import { stretched } from '../../../../../../../test/e2e/support/wait.ts'
import { startAgentServer } from './agent-server.ts'
import { expose, RELAY, reachable, relayOf } from './exposed.ts'
import { addNode } from './nodes.ts'

const CALLERS = 8
const SILENCE_MS = 20_000

/** A TCP proxy to `target.port`. Without one, it closes every connection. */
const startLine = async () => {
  const target = { port: 0 }
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true }, (near) => {
    if (target.port === 0) return void near.destroy()
    const far = connect({ port: target.port, host: '127.0.0.1', noDelay: true })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from)
      from.on('error', () => undefined).pipe(to)
      from.once('close', () => sockets.delete(from) && to.destroy())
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const cut = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  const { port } = server.address() as AddressInfo
  return { target, port, address: `127.0.0.1:${port}`, cut, close: () => server.close() && cut() }
}

/** `refused`: agent_offline. `failed`: another error, or a broken connection. `wrong`: a success with another body. */
type Seen = 'answered' | 'refused' | 'failed' | 'wrong' | 'silent'

const call = (url: string, id: number, agent: Agent): Promise<Seen> =>
  new Promise((resolve) => {
    const signal = AbortSignal.timeout(Math.round(stretched(SILENCE_MS)))
    const onError = (): void => resolve(signal.aborted ? 'silent' : 'failed')
    request(url, { method: 'POST', agent, signal }, (response) =>
      text(response).then((body) => {
        if (response.statusCode === 200) resolve(body === `ran ${id}` ? 'answered' : 'wrong')
        else resolve(response.headers['rollcall-error'] === 'agent_offline' ? 'refused' : 'failed')
      }, onError),
    )
      .on('error', onError)
      .end(String(id))
  })

/**
 * Every `cutEvery` calls, all connections of one hop are cut: of the callers, of the tunnel, or to the server of the agent.
 * The first `meshCuts` times of four it is the mesh instead, which waits longer after each.
 */
export const callWithCuts = async ({
  calls,
  cutEvery,
  meshCuts,
}: Record<'calls' | 'cutEvery' | 'meshCuts', number>) => {
  const [callers, mesh, tunnel, local] = [await startLine(), await startLine(), await startLine(), await startLine()]
  const deadEnd = await startLine()
  const nodes: RunningNode[] = []
  // The nodes announce the proxies, so that nobody finds a way around them.
  const common = [
    RELAY,
    `http.public_url=http://${tunnel.address}`,
    'relay.caller_calls_per_minute=0',
    'relay.agent_calls_per_minute=0',
    'limits.reads_per_address_per_minute=0',
  ]
  const runs = new Uint32Array(calls)
  const server = await startAgentServer('agent', {
    '/run': (incoming, response) =>
      text(incoming).then(
        (id) => {
          runs[Number(id)] = (runs[Number(id)] ?? 0) + 1
          response.write('ran ', () => response.end(id))
        },
        () => response.destroy(),
      ),
  })
  const pool = new Agent({ keepAlive: true })
  let agent: Awaited<ReturnType<typeof expose>> | undefined
  try {
    mesh.target.port = await freePort()
    const home = await addNode(nodes, [...common, `mesh.announce=${mesh.address}`], `127.0.0.1:${mesh.target.port}`)
    const entry = await addNode(nodes, [...common, `mesh.announce=${deadEnd.address}`])
    tunnel.target.port = home.http.port
    local.target.port = server.port
    callers.target.port = Number(new URL(await relayOf({ url: `http://127.0.0.1:${entry.http.port}` })).port)
    agent = await expose([home.url], local.address, { allow: ['anyone'] })
    const root = `http://${callers.address}/${agent.id}`
    await reachable(root)
    const seen: Seen[] = []
    let [next, cuts] = [0, 0]
    const work = async (): Promise<void> => {
      for (let id = next++; id < calls; id = next++) {
        const pending = call(`${root}/run`, id, pool)
        if (id % cutEvery === cutEvery - 1) {
          const line = cuts % 4 === 3 && cuts < 4 * meshCuts ? mesh : [callers, tunnel, local][cuts % 3]
          cuts++
          line?.cut()
        }
        seen[id] = await pending
        // Otherwise most calls would be refusals during one reconnection.
        if (seen[id] === 'refused') await reachable(root)
      }
    }
    await Promise.all(Array.from({ length: CALLERS }, work))
    await reachable(root)
    const count = (is: (one: Seen, ran: number) => boolean): number =>
      seen.filter((one, id) => is(one, runs[id] ?? 0)).length
    return {
      cuts,
      answered: count((one) => one === 'answered'),
      refused: count((one) => one === 'refused'),
      failed: count((one) => one === 'failed'),
      ranTwice: count((_, ran) => ran > 1),
      ranAfterRefusal: count((one, ran) => one === 'refused' && ran > 0),
      lostInSilence: count((one, ran) => one === 'silent' || one === 'wrong' || (one === 'answered' && ran === 0)),
    }
  } finally {
    await agent?.stop()
    pool.destroy()
    await Promise.all(nodes.map((node) => node.stop()))
    for (const part of [server, callers, mesh, tunnel, local, deadEnd]) part.close()
  }
}
