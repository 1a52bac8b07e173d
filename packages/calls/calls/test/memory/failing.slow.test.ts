/** Real calls count for health. The cases combine each kind of server with each way to fail, and with one or several replicas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RELAY } from '../nodes/relay/support/exposed.ts'
import { company } from './support/company.ts'
import { KINDS, OWN_ERRORS, pass, startLedger } from './support/ledger.ts'

const firm = await company([RELAY, 'access.read=token'])
const { cluster, mint } = firm
/** With three replicas, one then has at least three callers. */
const tokens = []
for (let count = 0; count < 7; count++) tokens.push(await mint.support())
const parent = await mint.support('--scope call,search,mint')
const children = []
for (let count = 0; count < 6; count++)
  children.push((await cluster.command('token mint --scope call -q', { ROLLCALL_TOKEN: parent })).stdout)
await cluster.agreed()

const FAILURES_MAX = 12

/** Lets each caller call once, and returns the replicas that have answered. */
const round = async (callers) => {
  const answers = []
  for (const call of callers) answers.push(await call())
  await pass(200)
  return answers
}

const mostUsed = (replicas) => replicas.toSorted((one, other) => other.runs.length - one.runs.length)[0]

const assertNoneRanTwice = (replicas) => {
  const runs = replicas.flatMap((one) => one.runs)
  assert.equal(new Set(runs).size, runs.length)
}

const CASES = Object.entries(KINDS).flatMap(([what, kind]) =>
  kind.ways.flatMap((way) =>
    [[1, 3], [3, 7], ...(OWN_ERRORS.includes(way) ? [] : [[2, 1]])].map(([count, callers]) => ({
      what,
      kind,
      way,
      count,
      callers,
    })),
  ),
)

for (const { what, kind, way, count, callers: callerCount } of CASES)
  test(`H9: ${what} that fails by ${way} is failing until it is repaired, with ${count} replicas and ${callerCount} callers`, async (t) => {
    const { replicas, callerOf, shows } = await startLedger(t, firm, kind, count)
    const callers = tokens.slice(0, callerCount).map(callerOf)
    assert.ok((await round(callers)).every(Boolean))
    const broken = mostUsed(replicas)
    broken.way = way
    const before = broken.runs.length
    // The relay chooses at random, so it takes more rounds until a replica has had enough calls.
    const rounds = (kind.entry ? 12 : 40) / Math.min(callerCount, 3)
    for (let left = rounds; left > 0; left--) await round(callers)
    const { cause } = await shows(count === 1 ? 'down' : 'degraded', 1)
    assert.doesNotMatch(cause, /database/)
    const failures = broken.runs.length - before
    // After the end of a process, the next call only learns that its session is lost.
    if (count === 1) assert.ok(failures >= (rounds * callerCount) / 2, 'the only replica keeps its callers')
    else assert.ok(failures <= FAILURES_MAX, `${failures} calls have failed`)
    if (count > 1) assert.ok((await round(callers)).filter(Boolean).length >= callerCount - 1)

    broken.way = undefined
    // A client stays with a session that works, so only a new one returns.
    const anew = () => tokens.slice(0, callerCount).map(callerOf)
    for (let waits = 0; !(await round(anew())).includes(broken.name); waits++) {
      assert.ok(waits < 15, 'its callers return')
      await pass(10_000)
    }
    await shows('healthy', 0)
    await round(callers)
    assert.ok((await round(callers)).every(Boolean))
    assertNoneRanTwice(replicas)
  })

for (const [what, kind] of Object.entries(KINDS))
  test(`H9: a caller of ${what} that sends only bad input moves nobody else, even with many children`, async (t) => {
    const { replicas, callerOf, shows, ended } = await startLedger(t, firm, kind, 2)
    const others = []
    const places = []
    // The premise is that each replica has a caller that succeeds.
    while (new Set(places).size < 2) {
      others.push(callerOf(tokens[others.length] ?? (await mint.support())))
      places.push(await others.at(-1)())
    }
    const poisoners = children.map(callerOf)
    for (const way of ['invalid', ...kind.ways.filter((one) => one !== 'hang')]) {
      for (let left = 6; left > 0; left--)
        for (const call of poisoners) assert.equal(await call(`poison ${way}`), undefined)
      await shows('healthy', 0)
      const answers = await round(others)
      assert.ok(answers.every(Boolean))
      if (kind.entry) assert.deepEqual(answers, places)
    }
    assert.deepEqual(
      ended.filter((token) => !children.includes(token)),
      [],
    )
    assertNoneRanTwice(replicas)
  })
