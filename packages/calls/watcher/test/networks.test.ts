import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serviceOfContainer } from '../src/sources/docker/labels.ts'

const warningsAt = (address, labels = {}) =>
  serviceOfContainer(
    {
      Id: 'a',
      State: 'running',
      Labels: { 'rollcall.name': 'stock', 'rollcall.port': '80', ...labels },
      NetworkSettings: { Networks: { shop_default: { IPAddress: address } } },
    },
    {},
  ).warnings

test('a container that shares no network with the watcher gets a warning that names its network', () => {
  assert.match(warningsAt('203.0.113.2').join(), /attach the watcher to shop_default$/)
  assert.deepEqual(warningsAt('127.0.0.2'), [])
  assert.doesNotMatch(warningsAt('203.0.113.2', { 'rollcall.url': 'http://stock.example' }).join(), /attach/)
})
