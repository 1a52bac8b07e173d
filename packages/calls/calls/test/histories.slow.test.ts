/** Seeded histories of calls in memory. `ROLLCALL_CALL_SEEDS=5000-9000` runs other seeds, and `=17` repeats one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CALL_BROKE, notRun, withRetry } from '@rollcall/protocol'
import { Session } from '../../serving/src/sessions/session.ts'
import { Answer } from '../../serving/src/tunnel/answer.ts'
import { Dispatcher } from '../src/sending/dispatch.ts'
import { FrameReader } from '../src/sending/frames.ts'
import { runHistory } from './histories/history.ts'

const [first, last = first] = (process.env.ROLLCALL_CALL_SEEDS ?? '1-200').split('-').map(Number)

/** Each code with which the calls of these histories fail, and what it says in `ran`. */
const FAILURES = [
  'agent_error maybe',
  'agent_offline no',
  'call_interrupted maybe',
  'forbidden maybe',
  'forbidden no',
  'login_required maybe',
  'login_required no',
  'session_ended no',
  'tool_not_found no',
]

test('R9a, R10, R10a, R15, R15a: no call runs twice, as another account, against a rule that its node knew or although its failure denies it, and each gets an answer', async () => {
  const seen = new Set()
  for (let seed = first; seed <= last; seed++) {
    const { violations, calls } = await runHistory(seed)
    assert.deepEqual(violations, [], `ROLLCALL_CALL_SEEDS=${seed}`)
    for (const { tries } of calls.values()) for (const outcome of tries) seen.add(outcome)
  }
  if (last - first >= 100) assert.deepEqual([...seen].sort(), [...FAILURES, 'ok'].sort())
})

test('a seed repeats its history, and calls both succeed and fail at each entrance and server', async () => {
  const outcomes = async () => {
    const calls = []
    for (let seed = 1; seed <= 5; seed++) calls.push(...(await runHistory(seed)).calls.values())
    return calls.map(({ entrance, service, outcome }) => `${entrance} ${service} ${outcome}`)
  }
  const seen = await outcomes()
  assert.deepEqual(await outcomes(), seen)
  for (const way of ['withCallTool web', 'withCallTool local', 'atOwnAddress web', 'atOwnAddress local'])
    for (const outcome of ['ok', 'call_interrupted', 'forbidden'])
      assert.ok(seen.includes(`${way} ${outcome}`), `${way} ${outcome}`)
  assert.ok(seen.filter((one) => one.endsWith(' ok')).length > seen.length / 3)
})

/** The claim, the bug, and the method that gets it. The last function takes the real method and its arguments. */
const MUTATIONS = [
  [
    'once',
    'a broken answer counts as a call that was not sent',
    FrameReader,
    'read',
    (read, ...args) =>
      read(...args).then((end) =>
        end === CALL_BROKE ? withRetry('other_instance', notRun('agent_offline', 'broken')) : end,
      ),
  ],
  [
    'ran',
    'the refusal of a server counts as a call that was not sent',
    FrameReader,
    'read',
    (read, ...args) => read(...args).then((end) => (end.code === 'forbidden' ? notRun(end.code, end.message) : end)),
  ],
  [
    'account',
    'a session outlives its credential',
    Session,
    'on',
    (on, event) => event.kind === 'credential_seen' || on(event),
  ],
  [
    'rule',
    'a call that waits for a tunnel keeps its first verdict',
    Dispatcher,
    'dispatch',
    (dispatch, request) => {
      const choices = request.choices()
      return dispatch({ ...request, choices: () => choices })
    },
  ],
  [
    'answer',
    'a watcher keeps quiet about a server that has died',
    Answer,
    'end',
    (end, line) => line?.includes('call_interrupted') || end(line),
  ],
]

for (const [claim, bug, { prototype }, method, mutated] of MUTATIONS)
  test(`the claim "${claim}" trips if ${bug}`, async (t) => {
    const real = prototype[method]
    t.mock.method(prototype, method, function (...args) {
      return mutated(real.bind(this), ...args)
    })
    let hasTripped = false
    for (let seed = 1; seed <= 200 && !hasTripped; seed++)
      hasTripped = (await runHistory(seed)).violations.some((one) => one.claim === claim)
    assert.ok(hasTripped)
  })
