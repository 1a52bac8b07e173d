import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { allEntities, allTombstones } from '../src/requests/all-entries.ts'

/** Node whose n-th response to a request for a list contains the ids `pageOf(n)`. */
const nodeWith = (list: 'entities' | 'tombstones', pageOf: (number: number) => readonly string[]) => {
  const paths: string[] = []
  const read = async (path: string): Promise<JsonObject> => ({
    [list]: pageOf(paths.push(path) - 1).map((entity_id) => ({ entity_id })),
    has_more: true,
  })
  return { paths, read }
}

const idsIn = async (pages: AsyncIterable<readonly JsonObject[]>): Promise<unknown[]> => {
  const ids: unknown[] = []
  for await (const page of pages) ids.push(...page.map(({ entity_id }) => entity_id))
  return ids
}

describe('the list of all entries of a node', () => {
  test('contains the entries of all pages', async () => {
    const pages = [['a', 'b'], ['c']]
    const node = nodeWith('tombstones', (number) => pages[number] ?? [])
    assert.deepEqual(await idsIn(allTombstones(node)), ['a', 'b', 'c'])
    assert.deepEqual(
      node.paths,
      ['', '&after=b', '&after=c'].map((after) => `/v1/tombstones?limit=500${after}`),
    )
  })

  test('is rejected if an entry repeats or precedes an earlier one', async () => {
    for (const next of ['a', 'b']) {
      const node = nodeWith('entities', (number) => (number === 0 ? ['a', 'b'] : [next]))
      await assert.rejects(idsIn(allEntities(node)), new RegExp(`invalid list of entities: ${next} follows b`))
    }
  })

  test('is rejected if it does not end', async () => {
    const node = nodeWith('entities', (number) => [String(number).padStart(9, '0')])
    await assert.rejects(idsIn(allEntities(node)), /more than 2000 pages/)
  })
})
