import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dialable } from '../src/replication/dialable.ts'

const LOCAL = [
  '/ip4/127.0.0.1/tcp/9001/ws',
  '/ip4/0.0.0.0/tcp/80/ws',
  '/ip4/169.254.169.254/tcp/80/ws',
  '/ip6/::1/tcp/9001/ws',
  '/ip6/0:0:0:0:0:0:0:1/tcp/9001/ws',
  '/ip6/::ffff:127.0.0.1/tcp/9001/ws',
  '/ip6/fe80::1/tcp/9001/ws',
  '/dns4/LOCALHOST/tcp/9001/ws',
  '/dns4/x.localhost./tcp/9001/ws',
]
const OTHERS = ['/ip4/10.0.0.7/tcp/9001/ws', '/ip4/203.0.113.7/tcp/9001/ws', '/dns4/node-b/tcp/9001/ws']

test('G5a: a member cannot make a node dial its own machine or link', () => {
  assert.deepEqual(dialable([...LOCAL, ...OTHERS], ['/ip4/127.0.0.1/tcp/9001/ws', '/ip4/10.0.0.1/tcp/9001/ws']), OTHERS)
})

test('G5: nodes on one machine find each other', () => {
  assert.deepEqual(dialable(LOCAL, ['/ip4/127.0.0.1/tcp/9002/ws']), LOCAL)
})

test('F3: a member cannot make an edge node pass requests to its own machine or link', () => {
  const local = [
    'http://127.1:8081',
    'http://[::ffff:127.0.0.1]',
    'http://169.254.169.254/latest',
    'https://localhost',
    'file:///',
  ]
  const others = ['http://10.0.0.7:8081', 'https://node-b.example/registry', 'http://[2001:db8::1]']
  assert.deepEqual(dialable([...local, ...others], ['/ip4/10.0.0.1/tcp/9001/ws']), others)
  assert.deepEqual(dialable(local, ['/ip4/127.0.0.1/tcp/9001/ws']), local)
})
