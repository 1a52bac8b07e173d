/** Replays what real frameworks have answered in `npm run bench -- frameworks`, where a direct client got the same words. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { scriptedAgent } from './support/scripted-agent.ts'

const FOLDER = new URL('recordings/', import.meta.url)
const WORDS = {
  greet: /^Hello world\n?$/,
  stream: /^Do not ship today\.\n?$/,
  ask: /Ship it\?|approve or reject/,
  yes: /^Shipped: yes\n?$/,
}
const gistOf = ({ method, params: { message } }) => [method, message?.taskId, message?.parts]

for (const file of readdirSync(FOLDER))
  test(`R14a: the caller gets the words and the outcomes of ${file}`, async (t) => {
    const [{ version }, ...steps] = readFileSync(new URL(file, FOLDER), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    const [exchanges, requests] = [steps.flatMap((step) => step.exchanges), []]
    const { call } = await scriptedAgent(
      t,
      (request, response) => {
        const { type, body } = exchanges[requests.push(request) - 1]
        response.setHeader('content-type', type).end(body)
      },
      { version },
    )
    let result = {}
    for (const { message, state, texts } of steps) {
      result = await call({ message, task: message === 'yes' ? result.task : null })
      assert.deepEqual([result.state, result.texts, result.isError], [state, texts, message === 'fail'])
      if (message in WORDS) assert.match(result.texts.join('|'), WORDS[message])
      assert.doesNotMatch(result.note, /Maybe|Hello|ship today/)
    }
    assert.deepEqual(
      requests.map(gistOf),
      exchanges.map(({ sent }) => gistOf(JSON.parse(sent))),
    )
  })
