import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { RollcallClient } from '../src/index.ts'

/** Returns the header that a node gets. */
const sentWith = async (token: () => Promise<string | null>, clock = new ManualClock()): Promise<unknown> => {
  const fetch = async (_: string, { headers, signal }: RequestInit): Promise<Response> => {
    signal?.throwIfAborted()
    return Response.json({ sent: new Headers(headers).get('authorization') })
  }
  return (await new RollcallClient({ registries: ['http://a'], token, clock, fetch }).read('/v1/login')).sent
}

test('a request has no token if the function for it returns null', async () => {
  assert.equal(await sentWith(async () => null), null)
})

test('the time that a token takes does not count against the node', async () => {
  const clock = new ManualClock()
  const slow = async (): Promise<string> => {
    clock.advance(10_000)
    return 'renewed'
  }
  assert.equal(await sentWith(slow, clock), 'Bearer renewed')
})

test('an empty token is named as the cause', () =>
  assert.rejects(
    sentWith(async () => ' '),
    /it is empty/,
  ))
