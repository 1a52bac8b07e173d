import assert from 'node:assert/strict'
import { test } from 'node:test'
import { programKeys } from '../src/secrets.ts'

const UUID = '3f2b8c1e-7a4d-4e9b-9c55-0d1e2f3a4b5c'
const RANDOM = 'Zq7Xk4Yw9Lm2Np5Rs8Tv1Bc3'

/** Each way in which a local server gets a named value. */
const placesOf = (name, value) => {
  const option = `--${name.toLowerCase().replaceAll('_', '-')}`
  return [
    [['server'], { [name]: value }],
    [['server', option, value], {}],
    [['server', `${option}=${value}`], {}],
    [['docker', 'run', '-e', `${name}=${value}`, 'image'], {}],
  ]
}

const ORDINARY = [
  ['AWS_ACCOUNT_ID', '123456789012'],
  ['AZURE_TENANT_ID', UUID],
  ['WORKSPACE', UUID],
  ['NOTION_DATABASE_ID', UUID.replaceAll('-', '')],
  ['SHEET_IDS', RANDOM],
  ['PGDATABASE', 'analytics2024'],
  ['BUCKET', 'reports2027-archive-eu-west-1'],
  ['SORT_KEY', 'created_at'],
  ['PROJECT_KEY', 'PAYMENTS'],
  ['GOOGLE_APPLICATION_CREDENTIALS', '/home/ci/.config/account.json'],
  ['SSH_KEY', '~/.ssh/id_ed25519'],
]

const KEYS = [
  ['API_KEY', UUID],
  ['API_KEY', '123456789012'],
  ['API_KEY', 'correct_horse'],
  ['SIGNING_KEY', 'k3y-of-mine'],
  ['PASSWORD', 'correct_horse'],
  ['AWS_SECRET_ACCESS_KEY', `/${RANDOM}/x+y`],
  ['ACME', RANDOM],
  ['CLIENT_ID', `ghp_${RANDOM}`],
]

for (const [name, value] of ORDINARY)
  test(`a result keeps ${name}=${value}`, () => {
    for (const place of placesOf(name, value)) assert.deepEqual(programKeys(...place), [], JSON.stringify(place))
  })

for (const [name, value] of KEYS)
  test(`a result loses ${name}=${value}`, () => {
    for (const place of placesOf(name, value)) assert.ok(programKeys(...place).includes(value), JSON.stringify(place))
  })

test('a result loses a key without a name, and the password of a URL', () => {
  const keys = programKeys(['server', RANDOM, 'postgres://app:correct_horse@db/shop'], {})
  assert.deepEqual(new Set(keys), new Set([RANDOM, 'correct_horse']))
})
