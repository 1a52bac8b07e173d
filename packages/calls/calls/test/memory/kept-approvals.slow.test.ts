/** A definition keeps its approved version while its successor waits, and approvals do not pile up (Q5c). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meaningOfTool } from '@rollcall/protocol'
import { SeededRandom } from '@rollcall/testkit'
import { keptApprovals } from '../../src/approval/kept.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, listed, watch, atEnd } = await company([])
const admin = await cluster.mint('--scope admin --note root')
const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' }
const DEPTH = Number(process.env.ROLLCALL_TEST_DEPTH ?? 1)

const versionOf = (name, version) => toolOf(name, `Version ${version}.`)
const toolsOf = (count, version) => Array.from({ length: count }, (_, at) => versionOf(`tool_${at}`, version))
const servers = {}
for (const [name, count] of Object.entries({ many: 55, few: 5, slow: 2 })) {
  servers[name] = Object.assign(await startLedger(), { tools: toolsOf(count, 0) })
  atEnd(servers[name].close)
}
await watch(
  Object.entries(servers).map(([name, { url }]) => ({
    name,
    url,
    callable: true,
    interval: '300ms',
    refresh: '300ms',
  })),
)
const registered = (name) =>
  eventually(`the tools of ${name}`, () => {
    const [{ record }] = a.registry.catalog.entities(a.registry.catalog.find(name).value.id)
    const has = JSON.parse(record.profile.tools?.text ?? '[]').map(meaningOfTool)
    const { tools, instructions } = servers[name]
    return record.profile.instructions === instructions && tools.every((tool) => has.includes(meaningOfTool(tool)))
  })
for (const name of Object.keys(servers)) await listed(name).then(() => registered(name))
assert.equal((await cluster.command('service approval on', { ROLLCALL_TOKEN: admin })).code, 0)

const waitingIn = async (name) =>
  (await (await fetch(`${a.url}/v1/approvals?service=${name}`, { headers })).json()).services[0]?.definitions ?? []
const approve = async (service, definitions) => {
  const body = JSON.stringify({ service, fingerprints: definitions.map(({ fingerprint }) => fingerprint) })
  const answer = await (await fetch(`${a.url}/v1/approvals`, { method: 'POST', headers, body })).json()
  assert.equal(answer.approved, definitions.length, JSON.stringify(answer))
}
const change = (name, fields) => {
  Object.assign(servers[name], fields)
  return registered(name)
}
const approvedIn = (service) => a.registry.rules.of({ team: 'payments', service })[0].fingerprints
const textBefore = ({ fields }) =>
  fields[0].parts.flatMap((part) => (part.change === 'added' ? [] : part.text)).join('')

test('Q5c: after 50 of 55 changed tools are approved, the others show their difference, and may be rolled back', async () => {
  await change('many', { tools: toolsOf(55, 1) })
  await approve('many', (await waitingIn('many')).slice(0, 50))
  const rest = await waitingIn('many')
  assert.deepEqual(
    rest.map((one) => [one.change, textBefore(one)]),
    Array(5).fill(['changed', 'Version 0.']),
  )
  await change('many', { tools: toolsOf(55, 0) })
  const again = (await waitingIn('many')).map(({ name }) => name)
  assert.deepEqual([again.length, rest.filter(({ name }) => again.includes(name))], [50, []])
})

test('Q5c: changed instructions keep their approved version while a tool is approved', async () => {
  // A watcher reads them when it begins a session.
  servers.many.sessions.clear()
  await change('many', { instructions: 'Amounts are in euros.' })
  const isTool = ({ kind }) => kind === 'tool'
  await approve('many', (await waitingIn('many')).filter(isTool))
  assert.equal(textBefore((await waitingIn('many'))[0]), 'Amounts are in cents.')
})

test('Q5c: whichever tools change and are approved, in whichever order, each has just its latest approved version', async () => {
  const random = new SeededRandom(105)
  const someOf = (all) => all.filter(() => random.next() < 0.5)
  const { few } = servers
  const texts = approvedIn('few').filter((one) => !few.tools.map(meaningOfTool).includes(one))
  const latest = new Map(few.tools.map((tool) => [tool.name, tool]))
  const approveAndCheck = async (chosen) => {
    if (chosen.length === 0) return
    await approve('few', chosen)
    for (const tool of few.tools) if (chosen.some(({ name }) => name === tool.name)) latest.set(tool.name, tool)
    assert.deepEqual(approvedIn('few').toSorted(), [...texts, ...latest.values().map(meaningOfTool)].sort())
    assert.deepEqual(
      (await waitingIn('few')).map((one) => [one.name, textBefore(one)]),
      few.tools
        .filter((tool) => latest.get(tool.name) !== tool)
        .map(({ name }) => [name, latest.get(name).description]),
    )
  }
  for (let version = 1; version <= 24 * DEPTH; version++) {
    const changed = someOf(few.tools)
    await change('few', {
      tools: few.tools.map((tool) => (changed.includes(tool) ? versionOf(tool.name, version) : tool)),
    })
    while (random.next() < 0.6) await approveAndCheck(someOf(await waitingIn('few')))
    // A node keeps ten versions.
    if (version % 8 === 0) await approveAndCheck(await waitingIn('few'))
  }
})

test('Q5c: a tool that waits for longer than the history of the node keeps its approval, and nothing piles up', async () => {
  for (let version = 1; version <= 13; version++) {
    await change('slow', { tools: [versionOf('tool_0', 1), versionOf('tool_1', version)] })
    await approve('slow', (await waitingIn('slow')).slice(1))
  }
  assert.equal(approvedIn('slow').length, 3)
  await change('slow', { tools: [versionOf('tool_0', 0), versionOf('tool_1', 13)] })
  assert.deepEqual(await waitingIn('slow'), [])
})

test('Q5c: approvals that no history names stay bounded behind a new tool that is never approved, and end with it', () => {
  const refused = { kind: 'tool', name: 'new', fingerprint: 'new' }
  let approved = []
  const approveSummary = (version, others) => {
    const added = [{ kind: 'summary', name: '', fingerprint: `summary ${version}` }]
    const running = [...added, ...others]
    const kept = keptApprovals({ approved, added, running, stopped: [], earlier: [], hasAllSkills: true })
    approved = [...kept, added[0].fingerprint]
  }
  for (let version = 1; version <= 100; version++) approveSummary(version, [refused])
  assert.equal(approved.length, 5)
  approveSummary(101, [])
  assert.deepEqual(approved, ['summary 101'])
})
