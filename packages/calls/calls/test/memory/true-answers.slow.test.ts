/** A disable says what it has stopped, and the record of an approval says what was approved. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { SingleNodeAgent } from '../../../../../test/e2e/support/beating.ts'
import { ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { company, eventually } from './support/company.ts'
import { pass } from './support/time.ts'

const { cluster, a, b, watch, byHand, callable, listed, atEnd } = await company([])
const admin = await cluster.mint('--scope admin')
const command = (line, node = a) => cluster.command(line, { ROLLCALL_TOKEN: admin, ROLLCALL_REGISTRY_URL: node.url })
await watch([{ name: 'ledger', url: (await byHand()).url, callable: true }])
await callable('ledger:about')

test('a disable of a name that no service can have is an error with the right syntax', async () => {
  for (const target of ['payments/ledger/*', 'payments/ledger/empty', 'payments/led*']) {
    const { code, stderr } = await command(`service disable ${target}`)
    assert.match(stderr, /is not the name of a service: expected .*TEAM\/NAME:TOOL/)
    assert.deepEqual([code, a.registry.rules.size], [4, 0])
  }
})

test('a mistyped disable says that nothing is disabled yet, is marked in lists, and fails unless it is meant in advance', async () => {
  for (const target of ['payments/ledger:emty', 'payments/ledgr']) {
    const { code, stdout } = await command(`service disable ${target}`)
    assert.match(stdout, /^nothing is disabled yet: no (tool|service) .*\[matches nothing]$/ms)
    assert.deepEqual([code, (await command(`service disable ${target} --no-strict`)).code], [3, 0])
  }
  assert.match((await command('info payments/ledger')).stdout, /emty .*\[matches nothing]/)
})

test('a disable in another case matches, as the rule does', async () => {
  const { stdout, stderr } = await command('service disable payments/ledger:Empty')
  assert.match(stdout, /^disabled payments\/ledger:Empty$/m)
  assert.doesNotMatch(stderr, /no tool matches/)
})

test('a removal says which of its names had no rule, and fails for them', async () => {
  for (const [option, code] of [
    ['', 3],
    [' --strict', 3],
    [' --no-strict', 0],
  ]) {
    await command('service allow payments/ledger support payments')
    const removal = await command(`service allow payments/ledger support paymnets --remove${option}`)
    assert.match(removal.stdout, /^payments\/ledger has no such rule for paymnets; removed only support$/m)
    assert.equal(removal.code, code)
  }
  assert.doesNotMatch((await command('audit log')).stdout, /paymnets/)
})

test('A3: the record of an approval leads to each of 30 definitions, at another node and many versions later', async () => {
  await command('service approval on')
  const toolsOf = (description) =>
    Array.from({ length: 30 }, (_, at) => ({ name: `reconcile_account_${at}`, description }))
  const agent = new ZyndAgent('books')
  const client = new RollcallClient({ registries: [b.url], signer: agent.signer })
  await client.register({ name: 'books', entity_url: 'http://127.0.0.9', tools: toolsOf('As reviewed.') })
  const beating = new SingleNodeAgent(agent, b)
  atEnd(() => beating.stop())
  await listed('books')
  const unseen = await command('service approve books')
  assert.match(unseen.stderr, /nothing was approved, .* pass --expect \w{32} for exactly these, or --yes/)
  assert.equal(unseen.code, 2)
  assert.match((await command('service approve books --yes')).stdout, /approved 3\d definitions/)
  await eventually('the approval', async () => /nothing waits/.test((await command('service approval', b)).stdout))
  await cluster.stop(a)
  for (let version = 0; version < 12; version++) {
    // Each update needs a later time than the one before.
    await pass(1)
    await client.update(agent.id, { tools: toolsOf(`Version ${version}.`) })
  }
  const { stdout } = await command('audit log --service books', b)
  assert.equal(new Set(stdout.match(/reconcile_account_\d+/g)).size, 30)
  const shown = await command(`tools books --json --hash ${/version (\w+):/.exec(stdout)[1]}`, b)
  assert.equal(
    JSON.parse(shown.stdout || shown.stderr).tools?.filter(({ description }) => description === 'As reviewed.').length,
    30,
    shown.stderr,
  )
})
