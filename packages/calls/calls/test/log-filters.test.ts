import assert from 'node:assert/strict'
import { test } from 'node:test'
import { revealed } from '@rollcall/protocol'
import { cases } from '@rollcall/testkit'
import { callerText } from '@rollcall/utils'
import * as fc from 'fast-check'
import { callerFilter, matcherOf } from '../src/log/matches.ts'

const matches = (line, filter) => matcherOf(filter)(line)
const LINE = { number: 0, atMs: 0, address: '', team: '', service: 'ledger', tool: 'get' }
const name = fc.string({ unit: fc.constantFrom(...'aB7 #():é\u200b\u00a0\t👩'), maxLength: 16 })

test('a caller is found by the text that the dashboard prints, whatever its name', async () => {
  const login = fc.stringMatching(/^[\w|@.-]{1,40}$/).map((id) => `https://issuer.example#${id}`)
  const token = fc.stringMatching(/^[0-9a-f]{12}$/).map((id) => `token:${id}`)
  const isFound = (subject: string, note: string): boolean => {
    const pasted = revealed(callerText({ subject, note })).replace(/ +/g, ' ').trim()
    return matches({ ...LINE, subject, note }, { sinceMs: 0, limit: 1, ...callerFilter(pasted) })
  }
  await fc.assert(fc.property(fc.oneof(login, token), name, isFound), cases(500))
})

test('a person cannot pass for a token or a subject by choosing it as their name', () => {
  for (const note of [
    'token 3fa9c2d107be',
    'ci (token 3fa9c2d107be)',
    'token:3fa9c2d107be',
    'https://issuer.example#ann',
  ])
    assert.equal(
      matches(
        { ...LINE, subject: 'https://issuer.example#eve', note },
        { sinceMs: 0, limit: 1, ...callerFilter(note) },
      ),
      false,
    )
})
