/** An agent has some passages to say, and a seed decides how it cuts, wraps and repeats them. The caller must get exactly those. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { appended, artifact, BEGUN, made, said, scriptedAgent, status, stored } from './support/scripted-agent.ts'

const THOUGHT = { text: 'Maybe not', metadata: { adk_thought: true } }
const words = fc.array(fc.constantFrom('ship', 'not', '12', '0', 'größe', '日本', '😀', 'a\nb', '"'), {
  minLength: 1,
  maxLength: 6,
})
const plans = fc.record({
  passages: fc.array(fc.record({ words, size: fc.integer({ min: 1, max: 9 }), way: fc.nat(3) }), {
    minLength: 1,
    maxLength: 4,
  }),
  carrier: fc.constantFrom('artifacts', 'statuses'),
  ending: fc.constantFrom('status', 'task', 'break'),
  state: fc.constantFrom('COMPLETED', 'FAILED', 'INPUT_REQUIRED'),
  breakAt: fc.nat(),
  isFlat: fc.boolean(),
})

/** Only `append` says that a cut word goes on, so all else is cut at spaces. */
const atSpaces = (text) => text.split(/(?= )/)

const asArtifact = (text, { size, way }, id, isStored) => {
  const chunks = isStored ? atSpaces(text) : text.match(new RegExp(`.{1,${size}}`, 'gsu'))
  const appends = chunks.map((chunk) => appended(id, chunk))
  const events = [
    [made(id, THOUGHT, text)],
    appends,
    [...appends, made(id, text)],
    [...atSpaces(text).map((one) => status('WORKING', one)), made(id, text)],
  ][way]
  return { events, artifacts: [artifact(id, ...(way === 1 ? chunks : [text]))], history: [] }
}

const asStatuses = (text, { way }) => {
  const pieces = atSpaces(text)
  const texts = [[THOUGHT, text], pieces, [...pieces, text], pieces.map((_, at) => pieces.slice(0, at + 1).join(''))][
    way
  ]
  return { events: texts.map((one) => status('WORKING', one)), artifacts: [], history: texts.map((one) => said(one)) }
}

test('R14a: no text of an answer is lost, repeated, or joined to a separate one', async (t) => {
  let script = {}
  const { call } = await scriptedAgent(t, ({ method }) => (method === 'GetTask' ? script.task : script.events))
  const law = async ({ passages, carrier, ending, state, breakAt, isFlat }) => {
    const texts = passages.map((one, at) => `Item${at} ${one.words.join(' ')} end.`)
    const told = passages.map((one, at) =>
      (carrier === 'artifacts' ? asArtifact : asStatuses)(texts[at], one, `a${at}`, ending === 'break'),
    )
    const [body, artifacts, history] = ['events', 'artifacts', 'history'].map((member) =>
      told.flatMap((one) => one[member]),
    )
    const task = stored(state, { artifacts, history })
    const events = [
      BEGUN,
      ...{
        status: [...body, status(state)],
        task: [...body, { task }],
        break: body.slice(0, breakAt % (body.length + 1)),
      }[ending],
    ]
    script = { task, events: isFlat ? events.flatMap(Object.values) : events }
    const result = await call({ message: 'Go' })
    assert.deepEqual([result.texts, result.state], [texts, state.toLowerCase()])
    assert.doesNotMatch(result.note, /Item|Maybe/)
  }
  await fc.assert(fc.property(plans, law), {
    seed: 1,
    numRuns: 150 * Number(process.env.ROLLCALL_TEST_DEPTH ?? 1),
  })
})
