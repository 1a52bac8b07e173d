/** Checks docker-compose.yml as released. */

import assert from 'node:assert/strict'
import { type Compose, IMAGE } from './compose.ts'
import { checkContainedServer } from './contained-server.ts'
import { checkIncidents } from './incidents.ts'
import { checkLabels } from './labels.ts'
import { NODES, type NodeName } from './nodes.ts'
import { checkProjects } from './projects.ts'
import { startPrometheus } from './prometheus.ts'
import type { Check } from './run-checks.ts'
import { activeAgents, clusterOf, homeNodesOf, nodeIdOf, until } from './view.ts'

const AGENTS = ['inventory', 'shipping']
const CALLS = [
  ['inventory list_products', 'kettle'],
  ['shipping list_carriers', 'express'],
  ['demo/checkout list_payment_methods', 'card'],
] as const
const BUILD_MS = 900_000
const HEALTHY_MS = 90_000
const AGREE_MS = 60_000
/**
 * An agent can have left a node earlier without a word to the others, as when all nodes restart. Its new home then shows only
 * 60 s after that node has stopped, or with the next heartbeat after that (U5, U5a).
 */
const NEW_HOME_MS = 150_000
const OUT_MS = 10_000

/** Returns the checks in order. Each depends on the previous ones. */
export const shippedChecks = (compose: Compose): readonly Check[] => [
  {
    name: 'the image can be built and every container starts',
    run: () => compose.closed.run(['up', '-d', '--build'], BUILD_MS),
  },
  {
    name: 'all three nodes become healthy',
    run: () =>
      until(HEALTHY_MS, async () => {
        const states = await Promise.all(NODES.map((node) => compose.inspect(node, '{{.State.Health.Status}}')))
        return states.every((state) => state === 'healthy') || `health: ${states.join(', ')}`
      }),
  },
  {
    name: 'the nodes are closed and have no cluster key, and one command prints a link that logs in',
    run: async () => {
      for (const node of NODES) {
        const inNode = async (...args) =>
          (await compose.docker(['exec', await compose.container(node), ...args])).trim()
        const [url, token] = (await inNode('rollcall', 'dashboard')).split('/#token=')
        const statusWith = async (headers) => (await fetch(`${url}/v1/services`, { headers })).status
        assert.equal(url, compose.url(node))
        assert.deepEqual([await statusWith({}), await statusWith({ authorization: `Bearer ${token}` })], [401, 200])
        assert.equal(await inNode('find', '/cluster', '/data', '-name', 'cluster.key'), '')
      }
    },
  },
  {
    name: 'the services of the demo answer calls of their tools',
    run: async () => {
      const call = ['exec', await compose.container('node-a'), 'rollcall', 'call']
      for (const [words, expected] of CALLS) {
        await until(AGREE_MS, async () => {
          const answer = await compose.docker([...call, ...words.split(' ')])
          return answer.includes(expected) || `${words} answered ${answer}`
        })
      }
    },
  },
  { name: 'two variables open the cluster', run: () => compose.run(['up', '-d'], BUILD_MS) },
  { name: 'each node lists three nodes and reports convergence', run: () => allAgree(compose) },
  { name: 'both demo agents are active on all three nodes', run: () => demoIsActiveOn(compose, NODES) },
  {
    name: 'the demo service has three healthy instances, and a killed one is suspect on all nodes until it is replaced',
    run: async () => {
      await serviceIs(compose, '3 healthy, 0 suspect')
      await compose.run(['kill', 'checkout-2'], AGREE_MS)
      await serviceIs(compose, '2 healthy, 1 suspect')
      await compose.run(['start', 'checkout-2'], AGREE_MS)
      await serviceIs(compose, '3 healthy, 0 suspect')
    },
  },
  { name: 'Prometheus scrapes all nodes, and no alert fires', run: () => startPrometheus(compose) },
  {
    name: 'the nodes do not run as root',
    run: async () => {
      const user = await compose.inspect('node-a', '{{.Config.User}}')
      if (user !== 'node') throw new Error(`the user is ${user}`)
    },
  },
  {
    name: 'the commands of operators need no options in a container',
    run: async () => {
      const container = await compose.container('node-a')
      const rollcall = (...args: readonly string[]) => compose.docker(['exec', container, 'rollcall', ...args])
      const status = await rollcall('node', 'status')
      if (!status.includes('converged')) throw new Error(status)
      await rollcall('node', 'config', 'show')
      const token = (await rollcall('token', 'mint', '--quiet')).trim()
      const backup = ['rollcall', 'backup', '/data/node.backup', '--online']
      await compose.docker(['exec', '-e', `ROLLCALL_ADMIN_TOKEN=${token}`, container, ...backup])
    },
  },
  {
    name: 'a stopped node exits with code 0, and its agent fails over',
    run: async () => {
      await compose.run(['stop', '-t', '30', 'node-a'], AGREE_MS)
      const code = await compose.inspect('node-a', '{{.State.ExitCode}}')
      if (code !== '0') throw new Error(`the exit code is ${code}`)
      await demoIsActiveOn(compose, ['node-b', 'node-c'])
      await until(NEW_HOME_MS, () => demoHasLeftNodeA(compose))
    },
  },
  {
    name: 'a restarted node keeps its id, and the cluster converges',
    run: async () => {
      const before = await nodeAAsSeenByB(compose)
      await compose.run(['start', 'node-a'], AGREE_MS)
      await until(AGREE_MS, async () => {
        const id = await nodeIdOf(compose.url('node-a'))
        return id === before || `node-a was ${before} and is ${id}`
      })
      await allAgree(compose)
      await demoIsActiveOn(compose, NODES)
    },
  },
  {
    name: 'C3, C4: a fourth node joins with an invitation and is disconnected within 10 s of its removal',
    run: async () => {
      const invitation = (await compose.setup('cluster', 'invite', '--quiet', '--address', 'node-a')).trim()
      const container = await compose.start({ ROLLCALL_JOIN: invitation }, ['node', 'start', '--name', 'node-d'])
      let id: string | undefined
      await until(AGREE_MS, async () => {
        id = (await clusterOf(compose.url('node-b'))).nodes.find(({ name }) => name === 'node-d')?.id
        return id !== undefined || 'node-b does not know node-d'
      })
      await compose.setup('cluster', 'remove', String(id))
      await until(OUT_MS, async () => {
        const lists = await Promise.all(NODES.map((node) => clusterOf(compose.url(node))))
        return lists.every(({ nodes }) => nodes.length === NODES.length) || 'node-d is still listed'
      })
      await compose.docker(['rm', '-f', container])
      await allAgree(compose)
    },
  },
  {
    name: 'a watcher lists replicas by their labels, through a replacement and a broken watch',
    run: () =>
      checkLabels({
        docker: (args) => compose.docker(args),
        image: IMAGE,
        project: compose.project,
        registry: compose.url('node-a'),
      }),
  },
  {
    name: 'a local server in a container reads no saved login, and is removed with its session or its watcher',
    run: () => checkContainedServer((args) => compose.docker(args), compose.project),
  },
  {
    name: 'a watcher keeps compose projects apart, finds /mcp, and warns of the network of the host',
    run: () =>
      checkProjects({
        docker: (args) => compose.docker(args),
        project: compose.project,
        registry: compose.url('node-a'),
      }),
  },
  {
    name: 'with two watchers, deployments send no alert, and each crash and each lost watcher sends one',
    isIndependent: true,
    run: () => checkIncidents({ docker: (args) => compose.docker(args), project: `${compose.project}-alerts` }),
  },
]

const allAgree = (compose: Compose): Promise<number> =>
  until(AGREE_MS, async () => {
    for (const node of NODES) {
      const { converged, reasons, nodes } = await clusterOf(compose.url(node))
      if (!converged || nodes.length !== NODES.length) return `${node}: ${nodes.length} nodes; ${reasons.join('; ')}`
    }
    return true
  })

const serviceIs = (compose: Compose, expected: string): Promise<number> =>
  until(AGREE_MS, async () => {
    for (const node of NODES) {
      const answer = await fetch(`${compose.url(node)}/v1/services/demo/checkout`)
      const { counts } = (await answer.json()) as { readonly counts?: Readonly<Record<string, number>> }
      const shown = `${counts?.healthy} healthy, ${counts?.suspect} suspect`
      if (shown !== expected) return `${node}: ${shown}`
    }
    return true
  })

const demoIsActiveOn = (compose: Compose, nodes: readonly NodeName[]): Promise<number> =>
  until(AGREE_MS, async () => {
    for (const node of nodes) {
      const active = await activeAgents(compose.url(node))
      if (AGENTS.some((agent) => !active.includes(agent))) return `${node}: active are ${active.join(', ') || 'none'}`
    }
    return true
  })

/** Checks that the agents have a new home node. Their status alone would stay active until the threshold. */
const demoHasLeftNodeA = async (compose: Compose): Promise<true | string> => {
  const nodeA = await nodeAAsSeenByB(compose)
  const homes = await homeNodesOf(compose.url('node-b'))
  return !homes.includes(String(nodeA)) || 'node-a is still the home of an agent'
}

const nodeAAsSeenByB = async (compose: Compose): Promise<string | undefined> =>
  (await clusterOf(compose.url('node-b'))).nodes.find(({ name }) => name === 'node-a')?.id
