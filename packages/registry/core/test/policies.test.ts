import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OPEN_SETTINGS, parsePolicySettings, policyChanges } from '@rollcall/protocol'
import { effectivePolicy, Policies } from '../src/decisions/policies.ts'

const settingsOf = (given) => parsePolicySettings(JSON.stringify(given))
const issuer = (name, more) => ({ issuer: `https://${name}`, audiences: ['rollcall'], ...more })
const grant = (groups, more) => ({ claims: { groups }, scopes: ['search', 'call'], ...more })

/** Each policy is its id, those that it replaces, and its settings. A higher id is later. */
const enforced = (...all) => {
  const policies = new Policies()
  for (const [id, replaces, settings] of all)
    policies.apply({ id, issuedAtMs: Number(id), policy: { replaces, text: JSON.stringify(settings) } })
  return effectivePolicy({ settings: OPEN_SETTINGS, unset: [] }, policies.current)
}

test('P7: of two policies that did not see each other, both restrictions hold and only common logins count, until the next one', () => {
  const one = [
    '1',
    [],
    {
      access: { read: 'token', issuers: [issuer('a')], grants: [grant('x'), grant('y')] },
      registration: { policy: 'developers', developers: ['d'] },
    },
  ]
  const other = [
    '2',
    [],
    {
      access: {
        issuers: [issuer('a', { audiences: ['more', 'rollcall'] })],
        grants: [grant('y'), grant('z')],
        dashboardClientId: 'web',
      },
      registration: { policy: 'token' },
      log: { calls: true },
    },
  ]
  const { readLimits, registration, login, log } = enforced(one, other)
  assert.deepEqual([readLimits.length, registration, log.calls], [1, { needsToken: true, developers: ['d'] }, true])
  assert.deepEqual(
    [login.grants.map(({ claims }) => claims.groups), login.issuers[0].audiences, login.dashboardClientId],
    [['y'], ['rollcall'], 'web'],
  )
  assert.deepEqual(enforced(other, one), enforced(one, other))
  const next = ['0', ['1', '2'], {}]
  for (const order of [
    [one, other, next],
    [next, other, one],
  ])
    assert.deepEqual(enforced(...order).readLimits, [], 'although its clock is behind')
})

test('P7: an issuer is common only with the same keys, and its client does not pass to another', () => {
  const access = (keysUrl) => ({
    issuers: [issuer('a', { keysUrl }), issuer('b')],
    grants: [grant('x'), grant('x', { issuer: 'https://b' })],
    dashboardClientId: 'web',
  })
  const { login } = enforced(['1', [], { access: access('') }], ['2', [], { access: access('https://elsewhere') }])
  assert.deepEqual(
    [login.issuers.map((one) => one.issuer), login.grants.length, login.dashboardClientId],
    [['https://b'], 1, ''],
  )
})

test('P7: what a later release adds to a policy opens nothing', () => {
  const access = {
    read: 'badge',
    color: 'red',
    issuers: [issuer('a')],
    grants: [grant('x', { onlyAt: 'night' }), grant('y', { scopes: ['search', 'fly'] })],
  }
  const { readLimits, registration, login } = enforced(['1', [], { access, registration: { policy: 'invited' } }])
  assert.deepEqual(
    [readLimits.length, registration.developers, login.grants.map(({ scopes }) => scopes)],
    [1, [], [['search']]],
  )
})

test('a change of settings widens access only if it lets somebody do more', () => {
  const closed = (more) => ({
    access: {
      read: 'token',
      openNetworks: ['10.0.0.0/8'],
      issuers: [issuer('a')],
      grants: [grant('x', { teams: ['shop'] })],
      ...more,
    },
  })
  for (const [before, after, widens] of [
    [{}, closed({ issuers: [], grants: [] }), false],
    [
      closed(),
      closed({ grants: [grant('x', { teams: ['@Shop'], scopes: ['search'] })], dashboardClientId: 'web' }),
      false,
    ],
    [closed(), closed({ read: undefined }), true],
    [closed(), closed({ grants: [grant('x')] }), true],
    [closed(), closed({ grants: [grant('*', { teams: ['shop'] })] }), true],
    [closed(), closed({ openNetworks: ['0.0.0.0/0'] }), true],
    [closed({ openViews: ['consul'] }), closed(), true],
    [closed(), closed({ issuers: [issuer('a', { keysUrl: 'https://b' })] }), true],
    [{ registration: { policy: 'token' } }, { registration: { policy: 'developers' } }, true],
    [{ log: { audit: true } }, {}, true],
  ])
    assert.equal(
      policyChanges(settingsOf(before), settingsOf(after)).some((one) => one.widens),
      widens,
      JSON.stringify(after),
    )
})
