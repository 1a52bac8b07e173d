import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'
import { ChunkFeed } from '../src/tasks/chunk-feed.ts'

const keyOf = (block) => block.text ?? JSON.stringify(block)
const flat = (made) => made.map((blocks) => blocks.map(keyOf).join(''))

test('R14b: a follower has each piece once, wherever its streams break and however far a store lags behind', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const random = new SeededRandom(seed)
    const below = (count) => Math.floor(random.next() * count)
    const [made, history, mayReplace] = [[], [[]], seed % 2 === 0]
    let [feed, cursor, held, resets] = [new ChunkFeed(undefined), undefined, [], 0]
    const read = (shown, isFinal) => {
      for (const event of feed.news(shown, isFinal)) {
        cursor = event.cursor
        if (event.type === 'reset') [held, resets] = [[], resets + 1]
        else held[event.artifact] = (held[event.artifact] ?? '') + event.content.map(keyOf).join('')
        if (isFinal || below(5) > 0) continue
        feed = new ChunkFeed(cursor)
        return
      }
    }
    for (let step = 0; step < 40; step++) {
      const block =
        below(8) === 0
          ? { type: 'image', data: `${step}` }
          : { type: 'text', text: ['😀', '\ud83d', '\ude00', `w${step} `][below(4)] }
      // One of the last three artifacts grows, or a new one begins.
      const at = Math.max(0, made.length - below(4))
      made[at] = mayReplace && below(10) === 0 ? [block] : [...(made[at] ?? []), block]
      history.push([...made])
      read(history.at(-1 - below(2) * below(Math.min(4, history.length))), false)
    }
    read(made, true)
    assert.deepEqual(held, flat(made), `seed ${seed}`)
    if (!mayReplace) assert.equal(resets, 0, `seed ${seed}`)
  }
})

test('the cursor stays short for an agent that makes an artifact of each token, and a wrong one brings all anew', () => {
  const made = Array.from({ length: 5_000 }, (_, at) => [{ type: 'text', text: `${at} ` }])
  const { cursor } = [...new ChunkFeed(undefined).news(made, false)].at(-1)
  assert.ok(cursor.length < 40)
  assert.deepEqual([...new ChunkFeed(cursor).news(made, true)], [])
  for (const wrong of ['x', '-1.-1.-1', 'zz.zzzzzzzzzzzz', `1${cursor}`]) {
    const events = [...new ChunkFeed(wrong).news(made, true)]
    assert.deepEqual([events[0].type, events.length], ['reset', 5_001], wrong)
  }
})
