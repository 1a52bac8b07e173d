/** Commands that take access away while nodes hang, and the audit log after nodes are lost or restored. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DeveloperClient, RollcallClient } from '@rollcall/client'
import { developerProofJson, newSigner } from '../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { eventually, operatorOf, statusAt } from './policy-support.ts'

const POLICY = '[access]\nread = "everyone"\n[registration]\npolicy = "open"\n[log]\naudit = true\n[teams.payments]\n'
const cluster = await Cluster.start(3, [])
after(() => cluster.stop())
await cluster.connected()
const [first, second, third] = cluster.nodes
const { run, done, applied } = operatorOf(cluster.keyFile, () => first)
await applied(POLICY)
const token = await done('token mint --cluster --scope admin --note on-call -q')
const read = async (node, path) => (await fetch(node.url + path)).json()

test('C3c: with its peers paused, a node says that it alone has a restriction, and fails until they have it too', async () => {
  const [leaked, agent] = [await done('token mint --cluster --scope admin -q'), new ZyndAgent('spam')]
  await agent.register(first.url)
  const commands = [[`token revoke ${leaked}`], [`ban ${agent.id}`], ['service disable payments/*', { token }]]
  const runAll = (option) => Promise.all(commands.map(([line, how]) => run(line + option, how)))
  for (const node of [second, third]) node.signal('SIGSTOP')
  const [usual, strict] = [await runAll(' --no-strict'), await runAll(' --strict')]
  for (const node of [second, third]) node.signal('SIGCONT')
  for (const { stdout } of usual) assert.match(stdout, /^only one of 3 full nodes has this change, so it can be lost/)
  assert.deepEqual(
    [...usual, ...strict].map(({ code }) => code),
    [0, 0, 0, 5, 5, 5],
  )
  assert.equal(await statusAt(first, '/v1/cluster/tokens', leaked), 401)
  await cluster.connected()
  await eventually('a majority', async () => {
    for (const { code, stderr } of await runAll('')) assert.equal(code, 0, stderr)
    return true
  })
})

test('a removal or a ban of an unknown id says so, and fails without --no-strict', async () => {
  for (const verb of ['remove', 'ban']) {
    const [usual, strict] = [
      await run(`${verb} ${new ZyndAgent('one').id} --no-strict`),
      await run(`${verb} ${new ZyndAgent('other').id}`),
    ]
    assert.match(usual.stdout, /^nothing in the cluster has the id/m)
    assert.deepEqual([usual.code, strict.code], [0, 3])
  }
})

test('a ban of a developer that has deregistered matches its entities', async () => {
  const [owner, signer, registries] = [newSigner(), newSigner(), [first.url]]
  const developer = new DeveloperClient({ registries, signer: owner })
  await developer.register({ name: 'Spam' })
  const fields = {
    name: 'left',
    entity_url: 'http://127.0.0.9',
    developer_proof: developerProofJson(owner, signer.publicKey),
  }
  await new RollcallClient({ registries, signer }).register(fields)
  await new RollcallClient({ registries, signer: owner }).developerOperation({
    method: 'DELETE',
    path: `/v1/developers/${developer.id}`,
    kind: 'deregister_developer',
    body: { developer_id: developer.id },
  })
  assert.doesNotMatch(await done(`ban ${developer.id}`), /nothing in the cluster/)
})

test('A1b: a restored chain does not verify again by growing, and the break has a time', async () => {
  const backup = join(second.dataDir, '..', 'second.backup')
  const lengthOf = async () => (await read(second, '/v1/cluster')).nodes.find(({ self }) => self).audit.number
  const witnessed = async () =>
    (await read(first, '/v1/cluster')).nodes.find(({ name }) => name === second.name).audit.number
  await done(`backup ${backup} --online`, { token, at: second })
  await new ZyndAgent('to-be-hidden').register(second.url)
  const length = await lengthOf()
  await eventually('the witness', async () => (await witnessed()) >= length)
  await done('audit verify --all-nodes')
  await second.kill()
  await done(`restore ${backup} --force --data ${second.dataDir}`)
  await (await second.start()).ready()
  for (let count = 0; count < 5; count++) await new ZyndAgent(`filler-${count}`).register(second.url)
  await eventually('a longer chain', async () => (await witnessed()) >= length + 5)
  const { code, stdout } = await run('audit verify', { at: second })
  assert.match(stdout, /link \d+: node-\d remembers link \d+ from 20.*Z, which is different now/)
  assert.deepEqual([code, (await read(second, '/v1/audit/verify')).result], [1, 'broken'])
  await cluster.connected()
  await eventually('the advice', async () =>
    done(`audit verify ${/--since \S+/.exec((await run('audit verify', { at: second })).stdout)}`, { at: second }),
  )
})

test('A3: the log says once who changed what at a node that is lost, also at a node that joins later, and names the gap', async () => {
  for (const line of ['disable payments/ledger:refund --reason fraud --no-strict', 'enable payments/ledger:refund'])
    await done(`service ${line}`, { token, at: third })
  await done('team token payments --note for-ci', { at: third })
  const assertKnown = async (at) => {
    const { stdout, stderr } = await run('audit log', { token, at })
    const expected = [
      /on-call.* disabled payments\/ledger:refund \(fraud\)/g,
      /on-call.* enabled payments\/ledger:refund/g,
      /cluster key.* created .*for-ci/g,
      /applied a policy/g,
      /admitted the node node-1/g,
    ]
    assert.deepEqual(
      expected.map((pattern) => stdout.match(pattern)?.length),
      [1, 1, 1, 1, 1],
      stdout,
    )
    return stderr
  }
  await assertKnown(first)
  await applied(POLICY)
  const leaked = await done('token mint --cluster --scope register -q')
  await third.kill()
  await done('cluster remove node-2')
  assert.match(await assertKnown(first), /node-2 left the cluster at .* with its audit log/)
  assert.match(await done('audit verify'), /^gap: node-2 left the cluster/m)
  assert.match((await run(`token revoke ${leaked} --remove-instances`)).stderr, /further instances.*node-2 left /)
  await done(`token revoke ${await done('token mint --cluster --scope register -q')}`)
  const printed = first.log.map((line) => JSON.parse(line).audit).findLast((one) => one?.action === 'disable')
  assert.deepEqual([printed.actor.note, printed.detail], ['on-call', 'the tool refund; fraud'])

  const late = await cluster.add({ join: [first.mesh] })
  await late.ready()
  await eventually('its peers', async () =>
    (await read(late, '/v1/cluster')).nodes.some(({ name }) => name === 'node-1'),
  )
  await Promise.all([first.kill(), second.kill()])
  await assertKnown(late)
})
