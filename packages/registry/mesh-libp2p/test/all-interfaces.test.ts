import { networkInterfaces } from 'node:os'
import { test } from 'node:test'
import { Nodes, seed, until } from './support.ts'

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some(({ address }) => address === '::1')
const ALL = hasIpv6 ? '/ip6/::' : '/ip4/0.0.0.0'

for (const host of ['/ip4/127.0.0.1', '/dns4/localhost', ...(hasIpv6 ? ['/ip6/::1'] : [])])
  test(`a node that listens on all interfaces can be joined at ${host}`, async (t) => {
    const nodes = new Nodes()
    t.after(() => nodes.stopAll())
    const first = await nodes.start({ privateKeySeed: seed(1), listen: [`${ALL}/tcp/0/ws`] })
    const [port] = /\/tcp\/\d+/.exec(first.mesh.addresses()[0])
    const second = await nodes.start({ privateKeySeed: seed(2), listen: [], join: [`${host}${port}/ws`] })
    await until('the connection', () => [first, second].every(({ connected }) => connected.size === 1))
  })
