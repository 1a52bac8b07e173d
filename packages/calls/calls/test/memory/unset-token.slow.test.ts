/** In an open cluster, an editor connects even if it did not get its token. Its model must learn why tools are missing. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { company, eventually } from './support/company.ts'

const { cluster, a, payments, listed, server, editor, watch } = await company(['registration.policy=token'])
await watch([{ name: 'ledger', url: (await server()).url, callable: true }])
await listed('ledger')
const find = async (model, query) => JSON.parse((await model.use('find_tools', { query })).content[0].text)
const [owner, nobody, unset] = [await editor(payments), await editor(''), await editor(`\${ROLLCALL_TOKEN}`)]
await eventually('the tools', async () => (await find(owner, 'echo')).tools.length > 0)

test('a token that is the placeholder of a variable is named as such in searches and calls', async () => {
  const cause = /the name of an environment variable instead of its value/
  for (const query of ['echo', '']) assert.match((await find(unset, query)).note, cause)
  assert.match((await unset.use('call_tool', { id: 'ledger:echo' })).content[0].text, cause)
  assert.match((await find(await editor('mistyped'), 'echo')).note, /Tools may be missing.*it is mistyped/)
})

test('a search without a token mentions the token only if nothing fits', async () => {
  assert.equal((await find(nobody, 'echo')).note, undefined)
  const { code, stderr } = await cluster.command('service allow payments/ledger payments', { ROLLCALL_TOKEN: payments })
  assert.equal(code, 0, stderr)
  await eventually('the rule', async () => (await find(nobody, 'echo')).tools.length === 0)
  for (const query of ['echo', ''])
    assert.match((await find(nobody, query)).note, /Tools may be missing, because you sent no token/)
  assert.doesNotMatch((await find(owner, 'sharpen ice skates')).note, /token/)
})

test('a placeholder gets the same status as any other wrong token', async () => {
  for (const token of ['mistyped', `\${ROLLCALL_TOKEN}`]) {
    assert.equal((await fetch(`${a.url}/metrics`, { headers: { authorization: `Bearer ${token}` } })).status, 401)
    const client = new RollcallClient({ registries: [a.url], token, signer: nativeSigner(randomBytes(32)) })
    await assert.rejects(client.register({ name: 'mine', entity_url: a.url }), {
      http: 401,
    })
  }
})
