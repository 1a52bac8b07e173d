import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serviceOf } from '../src/sources/kubernetes/objects.ts'
import { podsOf, sliceOf } from '../src/sources/kubernetes/slices.ts'

const serviceWith = (more) =>
  serviceOf(
    {
      metadata: { name: 'cart', namespace: 'shop', annotations: { 'rollcall.enable': 'true', ...more } },
      spec: { clusterIP: '10.96.0.7', ports: [{ name: 'web', port: 80 }] },
    },
    {},
  )

const slice = (endpoints) =>
  sliceOf({
    metadata: { namespace: 'shop', labels: { 'kubernetes.io/service-name': 'cart' } },
    ports: [
      { name: 'metrics', port: 9090 },
      { name: 'web', port: 8000 },
    ],
    endpoints,
  })

test('sessions at a callable Service can go to its ready pods, in the family of its address', () => {
  const { portName, address } = serviceWith({ 'rollcall.callable': 'true' }).dialed
  const slices = [
    slice([{ addresses: ['10.1.0.1'] }, { addresses: ['10.1.0.2'], conditions: { ready: false } }]),
    slice([{ addresses: ['fd00::1'] }]),
  ]
  assert.deepEqual(podsOf(slices, portName, address), [{ hostname: '10.1.0.1', port: 8000 }])
})

test('a Service whose annotation names another address is dialed there', () => {
  assert.equal(serviceWith({ 'rollcall.callable': 'true', 'rollcall.url': 'http://cart.invalid' }).dialed, undefined)
})
