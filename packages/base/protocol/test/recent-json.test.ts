import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LIMITS, operationContent, parseSignedJson } from '@rollcall/protocol'
import { oncePerObject } from '../src/encoding/recent-json.ts'
import { native, registration, unwrap } from './kit.ts'

describe('signed JSON', () => {
  test('is parsed once, also if it is read from several copies of an operation', () => {
    const operation = registration()
    const { body } = unwrap(operationContent(operation))
    assert.equal(unwrap(operationContent({ ...operation })).body, body)
  })

  test('is parsed again after many others, so that memory is bounded', () => {
    const first = parseSignedJson('{"at":0}')
    assert.equal(parseSignedJson('{"at":0}'), first)
    for (let at = 1; at <= 1_000; at++) assert.deepEqual(parseSignedJson(`{"at":${at}}`), { at })
    assert.notEqual(parseSignedJson('{"at":0}'), first)
    assert.deepEqual(parseSignedJson('{"at":0}'), first)
  })

  test('is kept only until the next such text if it is longer than a registration', () => {
    const long = (letter: string) => JSON.stringify({ text: letter.repeat(LIMITS.registrationBytesMax) })
    const first = parseSignedJson(long('x'))
    assert.equal(parseSignedJson(long('x')), first)
    parseSignedJson(long('y'))
    assert.notEqual(parseSignedJson(long('x')), first)
  })

  test('is undefined for anything but an object', () => {
    for (const text of ['', '[]', '1', native('update', {}).text.slice(1)])
      assert.equal(parseSignedJson(text), undefined)
  })
})

test('a value is derived once for an object, and never shared with another object or function', () => {
  const [body, equal] = [{ name: 'one' }, { name: 'one' }]
  const [keys, values] = [oncePerObject(Object.keys), oncePerObject(Object.values)]
  assert.equal(keys(body), keys(body))
  assert.notEqual(keys(equal), keys(body))
  assert.deepEqual([keys(body), values(body), values({ name: 'two' })], [['name'], ['one'], ['two']])
})
