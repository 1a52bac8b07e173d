import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfig } from '../../node/src/config/load.ts'

const GITHUB = 'https://token.actions.githubusercontent.com'
const issuer = { issuer: 'https://login.example/', audiences: ['rollcall'] }
const grant = { claims: { groups: 'staff' }, scopes: ['search'] }

const problemsOf = (issuers: readonly object[], grants: readonly object[], ...others: string[]): string => {
  const set = [`access.issuers=${JSON.stringify(issuers)}`, `access.grants=${JSON.stringify(grants)}`, ...others]
  const loaded = loadConfig({ set }, {})
  return loaded.ok ? '' : loaded.problems.join('\n')
}

test('settings that would admit strangers, or nobody, are rejected', () => {
  const jobs = { ...issuer, issuer: GITHUB }
  const client = 'access.dashboard_client_id=dashboard'
  for (const [problems, expected] of [
    [problemsOf([issuer], [grant], client), /^$/],
    [problemsOf([jobs], [{ ...grant, claims: { repository_owner_id: 65 } }]), /^$/],
    [problemsOf([{ ...issuer, issuer: 'kubernetes/serviceaccount', keys_file: '/keys.json' }], [grant]), /^$/],
    [problemsOf([{ issuer: issuer.issuer }], [grant]), /audiences is missing/],
    [problemsOf([{ ...issuer, issuer: 'http://login.example' }], [grant]), /must be an https/],
    [problemsOf([{ ...issuer, keys_url: 'http://127.0.0.1.example/keys' }], [grant]), /keys_url must be an https/],
    [problemsOf([issuer, issuer], [grant]), /entry 2: .* listed twice/],
    [problemsOf([issuer], []), /would allow nothing/],
    [problemsOf([issuer], [{ scopes: ['admin'] }]), /claims is missing/],
    [problemsOf([issuer, jobs], [grant]), /issuer is missing/],
    [problemsOf([issuer], [{ ...grant, issuer: 'https://login.example' }]), /is not in access.issuers/],
    [problemsOf([issuer], [{ ...grant, teams: ['zns:dev:12'] }]), /neither a developer id nor a handle/],
    [problemsOf([jobs], [{ ...grant, claims: { ref: 'refs/heads/main' } }]), /anyone gets tokens/],
    [problemsOf([jobs], [{ ...grant, claims: { repository_id: '*' } }]), /anyone gets tokens/],
    [
      problemsOf(
        [{ ...issuer, issuer: 'https://accounts.google.com' }],
        [{ ...grant, claims: { email: 'a@b.example' } }],
      ),
      /anyone gets tokens/,
    ],
    [problemsOf([], [], client), /access.issuers is empty/],
    [problemsOf([issuer], [grant], client, 'access.dashboard_token=id'), /audiences .* must contain it/],
  ] as const)
    assert.match(problems, expected)
})
