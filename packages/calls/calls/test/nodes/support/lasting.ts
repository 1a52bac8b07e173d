/** A ledger with a tool to disable, for tests of what a rule outlasts. */
import assert from 'node:assert/strict'
import { eventually } from './company.ts'
import { startLedger } from './ledger.ts'

export const PRIVATE = ['access.read=token']

export const withLedger = async ({ cluster, a, support, listed, watch, atEnd }) => {
  const admin = await cluster.mint('--scope admin')
  const ledger = await startLedger()
  atEnd(ledger.close)
  await watch([{ name: 'ledger', url: ledger.url, callable: true }])
  await listed('ledger')

  const post = async ({ url }, path, token, body) => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    return (await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })).text()
  }
  const done = async (line) => {
    const { code, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: admin })
    assert.equal(code, 0, stderr)
  }
  const assertDisabled = async (node) => {
    const call = (tool) => post(node, '/v1/calls', support, { id: `ledger:${tool}` })
    await eventually('a call', async () => {
      const [refused, passed] = [await call('delete_account'), await call('get_balance')]
      return /an admin has disabled the tool/.test(refused) && /done/.test(passed)
    })
    assert.deepEqual([...new Set(ledger.ran.map(({ name }) => name))], ['get_balance'])
  }
  const stopAll = () => Promise.all([...cluster.nodes].map((node) => cluster.stop(node)))
  const startAll = async () => [
    await cluster.start('a', PRIVATE, new URL(a.url).host),
    await cluster.start('b', PRIVATE),
  ]
  return { post, done, assertDisabled, stopAll, startAll }
}
