import assert from 'node:assert/strict'
import { afterEach, describe, it } from 'node:test'
import type { Log } from '@rollcall/core'
import { Nodes, seed, silentLog, type TestNode, until } from './support.ts'

const nodes = new Nodes()
afterEach(() => nodes.stopAll())

const logTo = (lines: string[]): Log => ({
  ...silentLog,
  warn: (message) => void lines.push(`warn ${message}`),
  error: (message) => void lines.push(`error ${message}`),
})

const addressOf = (node: TestNode): string => node.mesh.addresses()[0] ?? assert.fail('no address')
const portOf = (node: TestNode): string => /tcp\/(\d+)/.exec(addressOf(node))?.[1] ?? assert.fail('no port')

describe('the own key at an address', () => {
  const isTwinError = (line: string): boolean => line.startsWith('error another process uses the key of this node')

  for (const withId of [true, false]) {
    it(`is an error of both processes, ${withId ? 'with' : 'without'} the id in the address`, async () => {
      const [original, copy]: [string[], string[]] = [[], []]
      const address = addressOf(await nodes.start({ privateKeySeed: seed(1), log: logTo(original) }))
      const join = [withId ? address : address.replace(/\/p2p\/.*/, '')]
      await nodes.start({ privateKeySeed: seed(1), log: logTo(copy), join })
      await until('both report it', () => original.some(isTwinError) && copy.some(isTwinError))
    })
  }

  it('is no problem if the address leads to this process', async () => {
    const earlier = await nodes.start({ privateKeySeed: seed(1) })
    const port = portOf(earlier)
    await earlier.mesh.stop()
    const lines: string[] = []
    const addresses = { listen: [`/ip4/127.0.0.1/tcp/${port}/ws`], join: [`/dns4/localhost/tcp/${port}/ws`] }
    const node = await nodes.start({ privateKeySeed: seed(1), log: logTo(lines), ...addresses })
    assert.equal(node.mesh.problems.length, 1)
    await until('it finds itself', () => node.mesh.problems.length === 0)
    assert.deepEqual(lines, [])
  })
})
