import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallError } from '@rollcall/client'
import { agreement, type NodeAnswer } from '../src/requests/ask-all.ts'

test('nodes agree if all of them return the same answer', () => {
  const says = (node: string, answer: string): NodeAnswer<string> => ({ node, url: '', answer, error: undefined })
  const silent = new RollcallError('unreachable', 'no')
  const view = ({ answer, error }: NodeAnswer<string>): string => answer ?? error?.code ?? ''
  const sentenceOf = (...answers: NodeAnswer<string>[]): unknown => Object.values(agreement(answers, view))
  const c = { node: 'c', url: '', answer: undefined, error: silent }
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '1')), [true, '2 nodes agree'])
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '2')), [false, 'the nodes disagree: a versus b'])
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '1'), c), [false, '2 nodes agree; no answer from c'])
  assert.deepEqual(sentenceOf(c), [false, 'no node answered; no answer from c'])
  const absent = new RollcallError('entity_not_found', 'no', { http: 404 })
  assert.deepEqual(sentenceOf(says('a', '1'), { ...c, error: absent }), [false, 'the nodes disagree: a versus c'])
})
