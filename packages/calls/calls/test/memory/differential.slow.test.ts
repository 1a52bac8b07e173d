/**
 * Generated servers and agents behave through each entrance as they do directly, apart from the list in `differential/intended.ts`.
 * `ROLLCALL_CALL_SEEDS=1-2000` runs more cases, and `=17` repeats one.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { comparing } from './differential/compare.ts'
import { agentWith, habitsOf, serverWith } from './differential/habits.ts'
import { INTENDED } from './differential/intended.ts'
import { company } from './support/company.ts'

const { ROLLCALL_CALL_SEEDS: seeds } = process.env
const [first, last = first] = (seeds ?? '1-25').split('-').map(Number)

const compare = await comparing(await company(['access.read=token', 'limits.reads_per_address_per_minute=0']))
const usedReasons = new Set()

const isSameAsDirect = (habits) => async (t) => {
  // The SDKs print each error of a handler, and each unusual name of a tool.
  for (const level of ['warn', 'error']) t.mock.method(console, level, () => undefined)
  const differences = await compare(habits)
  for (const { reason } of differences) usedReasons.add(reason)
  const faults = differences.filter(({ reason }) => reason === undefined)
  assert.ok(faults.length === 0, [habits, ...faults].map((line) => JSON.stringify(line)).join('\n'))
}

const NEWER = { client: '2026-07-28' }
const SHARED = { transport: 'http', isShared: true }

/** Earlier faults, and habits that the few seeds of a usual run might miss. The client is an older one unless the case says otherwise. */
const NAMED = {
  'two windows without a handshake have a process each behind the bridge': serverWith(NEWER),
  'a shared server has an array as the output schema': serverWith({
    ...SHARED,
    tools: [{ output: 'array with references' }, { output: 'object in a union' }],
  }),
  'a shared server wants an argument in a header': serverWith({ ...SHARED, tools: [{ input: 'headers' }] }),
  'a shared server wants a request in two rounds': serverWith({ ...SHARED, tools: [{ step: 'second round' }] }),
  'a shared server logs during a call': serverWith({ ...SHARED, tools: [{ step: 'log' }] }),
  'a shared server announces that its tools have changed': serverWith({
    ...SHARED,
    announces: true,
    offersResources: true,
  }),
  'a server explains its status of HTTP in plain words': serverWith({
    transport: 'http',
    tools: [{ ending: 'HTTP 429' }],
  }),
  'a server answers 401 outside a session, whatever the key': serverWith({
    transport: 'http',
    revisions: 'older',
    outsideSession: 401,
    needsKey: true,
    tools: [{ step: 'pause' }],
  }),
  'a newer client writes an argument into a header itself': serverWith({
    ...NEWER,
    transport: 'http',
    tools: [{ input: 'headers' }, { ending: 'error' }],
  }),
  'a server ends its stream early, and a call is canceled': serverWith({
    transport: 'http',
    revisions: 'older',
    tools: [{ step: 'early end of the stream' }, { step: 'canceled' }],
  }),
  'a server with the transport of 2024 asks a question, and crashes': serverWith({
    transport: 'sse',
    tools: [{ step: 'question' }, { step: 'progress', ending: 'crash' }],
  }),
  'a server has views, and only its tools are offered': serverWith({ extension: 'apps' }),
  'an agent throws, and leaves its task working': agentWith({
    ending: 'throws, and leaves its task working',
    cutsAfterError: true,
  }),
  'an agent is behind a proxy that adds a path': agentWith({ place: 'behind a proxy that adds a path', asks: true }),
  'an agent requires an extension': agentWith({ extension: 'required' }),
}

for (const [title, habits] of Object.entries(NAMED)) test(title, isSameAsDirect(habits))

for (let seed = first; seed <= last; seed++)
  test(`the case of ROLLCALL_CALL_SEEDS=${seed} is the same as directly`, isSameAsDirect(habitsOf(seed)))

if (seeds === undefined)
  test('each intended difference occurs', () => {
    assert.deepEqual(
      INTENDED.filter(({ reason }) => !usedReasons.has(reason)),
      [],
    )
  })
