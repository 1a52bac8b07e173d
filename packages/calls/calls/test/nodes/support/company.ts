/** Private nodes without a relay, and two teams. Watchers use the first node, and callers the second. */
import { join } from 'node:path'
import { after } from 'node:test'
import { LocalCluster } from '../../../../../../test/access/local-cluster.ts'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { targetOf, watch } from '../../../../watcher/src/index.ts'
import { parseFileService } from '../../../../watcher/src/sources/local-server.ts'
import { editor, httpByHand, httpWorkshop, plainClient } from './servers.ts'

export const eventually = async (what, check) => (await until(60_000, what, async () => check())).value

export const company = async (settings = ['access.read=token'], cluster = new LocalCluster()) => {
  const ends = [() => cluster.clear()]
  let watchers = 0
  after(async () => {
    for (const end of ends.reverse()) await end()
  })
  const [a, b] = [await cluster.start('a', settings), await cluster.start('b', settings)]
  const mint = { payments: await cluster.team('payments'), support: await cluster.team('support') }
  const [payments, support] = [await mint.payments('--note laptop-7'), await mint.support('--note desk-2')]
  const listed = (name, count = 1) =>
    eventually(`${count} of ${name}`, () =>
      [a, b].every(({ registry: { catalog } }) => {
        const found = catalog.find(name)
        return found.ok && catalog.health(found.value.id).counts.healthy === count
      }),
    )
  return {
    ...{ cluster, a, b, mint, payments, support, listed },
    /** Resolves when the node of the callers has the tool, and the tunnel of its watcher. */
    callable: (id, node = b) =>
      eventually(id, async () => {
        const headers = { authorization: `Bearer ${support}` }
        return (await (await fetch(`${node.url}/v1/tools/definition?id=${id}`, { headers })).json()).callable
      }),
    atEnd: (end) => ends.push(end),
    server: async (options) => {
      const server = await httpWorkshop(options)
      ends.push(server.close)
      return server
    },
    byHand: async (...how) => {
      const server = await httpByHand(...how)
      ends.push(server.close)
      return server
    },
    /** The official client at the own address of a service. */
    editorOf: async (name, { token = support, mode, capabilities, node = b } = {}) => {
      const connected = await editor(`${node.url}/mcp/payments/${name}`, token, mode, capabilities)
      ends.push(() => connected.client.close())
      return connected
    },
    plainOf: (name, token = support, node = b) => plainClient(`${node.url}/mcp/payments/${name}`, token),
    editor: async (token, mode, node = b) => {
      const connected = await editor(`${node.url}/mcp`, token, mode)
      ends.push(() => connected.client.close())
      return connected
    },
    /** Checks are rare, so that calls meet what no check has seen. */
    watch: async (services, options) => {
      const problems = []
      let listener = null
      const inFile = { folder: cluster.folder, environment: {}, mayStart: true }
      const read = (one) => (one.command || one.openapi ? parseFileService(one, one, inFile) : targetOf(one))
      const want = (all) =>
        listener?.want(all.map(({ place, pods, ...one }) => ({ ...read({ interval: '24h', ...one }), place, pods })))
      const source = {
        name: 'test',
        follow: async (to) => {
          listener = to
        },
      }
      const watcher = await watch({
        registries: [a.url],
        token: payments,
        key: join(cluster.folder, 'watcher.json'),
        name: `watcher-${++watchers}`,
        sources: [source],
        onEvent: ({ kind, detail }) => kind === 'problem' && problems.push(detail),
        ...options,
      })
      ends.push(watcher.stop)
      want(services)
      return { ...watcher, want, problems }
    },
  }
}
