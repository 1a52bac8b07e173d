import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { FilterCopy } from '../src/filter-copy.ts'
import { failed, type LinkClient } from '../src/link-client.ts'

type Answer = Awaited<ReturnType<LinkClient['send']>>

const filterOf = (version: string, bytes: number[], since?: string): Answer => {
  const data = Buffer.from(bytes).toString('base64')
  return {
    ok: true,
    value: {
      etag: undefined,
      bytes: 0,
      body: { format: 1, version, bits: 16, hashes: 1, data, ...(since && { since }) },
    },
  }
}

const copyOf = () => {
  const clock = new ManualClock()
  const known: (string | undefined)[] = []
  let next = (): Answer => failed('down')
  const send: LinkClient['send'] = async ({ headers }) => {
    known.push(headers?.['if-none-match'])
    return next()
  }
  const copy = new FilterCopy({ send }, clock)
  const refresh = (answer: Answer, takesMs = 0) => {
    next = () => {
      clock.advance(takesMs)
      return answer
    }
    return copy.refresh()
  }
  return { clock, copy, known, refresh }
}

test('X4: a copy is used for 10 s from the start of the request that confirmed it', async () => {
  const { clock, copy, refresh } = copyOf()
  assert.ok(!copy.current)
  await refresh(filterOf('a.1', [0, 0]), 4_000)
  await refresh(failed('down'), 6_000)
  assert.ok(copy.current)
  clock.advance(1)
  assert.ok(!copy.current)
  await refresh({ ok: true, value: { etag: 'W/"a.1"', body: undefined, bytes: 0 } })
  assert.ok(copy.current)
})

test('X2: behind a load balancer, the changes of each node apply to the copy from that node', async () => {
  const { copy, known, refresh } = copyOf()
  await refresh(filterOf('a.1', [1, 0]))
  await refresh(filterOf('b.1', [2, 0]))
  await refresh(filterOf('a.2', [0, 0, 0, 1, 9], 'a.1'))
  assert.deepEqual([...(copy.current?.bytes ?? [])], [1, 9])
  await refresh(filterOf('b.2', [0, 0, 0, 2, 9], 'b.1'))
  assert.deepEqual(known, [undefined, '"a.1"', '"b.1", "a.1"', '"a.2", "b.1"'])
  assert.equal(copy.current, undefined, 'a change beyond the end discards the copy')
})
