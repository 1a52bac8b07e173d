/** The schema of a tool comes with an error only if the arguments may be its cause. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company } from './support/company.ts'
import { KINDS, startLedger } from './support/ledger.ts'

const firm = await company(['access.read=token'])
const token = await firm.mint.support()

test('an error of JSON-RPC has the schema only if the arguments break it, or the server calls them invalid', async (t) => {
  const { name, replicas } = await startLedger(t, firm, KINDS['an MCP server without sessions'], 1)
  const errorFor = async (way, message) => {
    replicas[0].way = way
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const body = JSON.stringify({ id: `payments/${name}:balance`, arguments: { message } })
    return (await fetch(`${firm.b.url}/v1/calls`, { method: 'POST', headers, body })).text()
  }
  const internal = await errorFor('internal', 'fits')
  assert.match(internal, /-32603: no database/)
  assert.doesNotMatch(internal, /input_schema/)
  assert.match(await errorFor('internal', 5), /"input_schema":\{"/)
  assert.match(await errorFor('invalid', 'fits'), /"input_schema":\{"/)
})
