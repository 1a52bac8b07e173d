/** The options of `rollcall run`, a file, labels, `import` and `register` read a service alike. No request is sent. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { Command } from 'commander'
import { ownKeys, targetOfKeys } from '../../../calls/watcher/src/sources/keys.ts'
import { parseServices } from '../../../calls/watcher/src/sources/services-file.ts'
import { atDesk } from '../../cli/test/command.ts'
import { profileFields } from '../../services/src/key-files/profile-options.ts'
import { targetOfOptions } from '../src/entity/entry.ts'
import { run } from '../src/run-command.ts'

const KEY = 'made0up1key2Value3x'
/** Nothing in the name or the value of `CHECK_WORD` gives it away. */
const environment = { CHECK_KEY: KEY, CHECK_WORD: 'madeupword', CHECK_HOST: 'a.test', CHECK_URL: 'http://a.test/mcp' }

const ofOptions = (...args) => {
  const command = new Command().exitOverride()
  run(command)
  const options = command.parse(['--name', 'web', ...args], { from: 'user' }).opts()
  const { url: _, ...profile } = options
  return targetOfOptions({ options, fields: profileFields(profile), command: command.args }, environment)
}
const ofFile = (members) =>
  parseServices(JSON.stringify({ services: [{ name: 'web', ...members }] }), 'services.json', environment, true)[0]
const ofLabels = (labels) => {
  const own = ownKeys(Object.fromEntries(Object.entries(labels).map(([key, value]) => [`rollcall.${key}`, value])))
  return own && targetOfKeys(own, { name: 'web', id: '', origin: () => 'http://a.test' }, environment)
}

test('each option of run means what the field of the file means', () => {
  const url = 'http://a.test:5000/api'
  const at = ['--url', url]
  const checks = [
    'auto',
    'http',
    'tcp',
    'mcp',
    'a2a',
    'none',
    '/health',
    'http://b.test/up',
    'tcp://b.test:1',
    'b.test:2',
  ]
  for (const [args, members] of [
    [at, { url }],
    [[...at, '--set', 'entity_url=http://b.test/api'], { url: 'http://b.test/api', connect: url }],
    ...checks.map((check) => [[...at, '--check', check], { url, check }]),
    [[...at, '--no-detect'], { url, detect: false, check: 'tcp' }],
    [[...at, '--protocol', 'http'], { url, protocol: 'http' }],
    [[...at, '--header', 'x-key: $CHECK_KEY'], { url, headers: { 'x-key': `\${CHECK_KEY}` } }],
    [
      [...at, '--timeout', '3', '--start-period', '1m', '--refresh', 'never'],
      { url, timeout: 3, start_period: '1m', refresh: 'never' },
    ],
    [
      [...at, '--callable', 'a,b', '--allow', 'sales', '--shared', '--resources'],
      { url, callable: ['a', 'b'], allow: ['sales'], shared: true, resources: true },
    ],
    [
      ['--stdio', '--env', 'CHECK_KEY', '--env', 'A=b=c', '--', 'notes', `\${AS_IT_IS}`],
      { command: 'notes', args: [`$\${AS_IT_IS}`], env: { CHECK_KEY: KEY, A: 'b=c' } },
    ],
    [['--stdio', '--inherit-env', '--', 'notes'], { command: 'notes', inherit_env: true }],
  ]) {
    const [given, written] = [ofOptions(...args), ofFile(members)].map(({ fields, optionNames: _, ...rest }) => ({
      ...rest,
      url: fields.entity_url || undefined,
    }))
    assert.deepEqual(given, written, args.join(' '))
  }
  assert.deepEqual(ofOptions('--stdio', '--', 'notes', `\${A}`, `$\${B:-c}`).command, ['notes', `\${A}`, `$\${B:-c}`])
})

/** The URL as it is written, and as it is published. */
const SECRET_URLS = [
  [`http://a.test/mcp?api_key=${KEY}`, 'http://a.test/mcp'],
  [`http://a.test/mcp?transport=sse&k=madeupword#token=${KEY}`, 'http://a.test/mcp?transport=sse'],
  [`http://a.test/mcp?${KEY}==`, 'http://a.test/mcp'],
  [`http://ada:${KEY}@a.test/mcp`, 'http://a.test/mcp'],
  [`http://a.test/${KEY}/mcp`, 'http://a.test/'],
  ['http://a.test/s/madeupword/mcp', 'http://a.test/s/'],
  [`http://a.test/mcp;session=${KEY}`, 'http://a.test/'],
  [`http://a.test/mcp?transport=\${CHECK_WORD}`, 'http://a.test/mcp'],
  [`http://\${CHECK_HOST}/v1/\${CHECK_WORD}/mcp`, 'http://a.test/v1/'],
  [`\${CHECK_URL}/\${CHECK_UNSET:-madeupword}`, 'http://a.test/mcp/'],
  [`http://\${CHECK_KEY}.a.test/mcp`, ''],
]
const SECRET = new RegExp(`${KEY}|madeupword|${btoa(`ada:${KEY}`)}`)

test('a secret in a URL goes only to the server, from every source', () => {
  for (const [url, open] of SECRET_URLS)
    for (const { fields, warnings, id, address, headers } of [
      ofOptions('--url', url),
      ofFile({ url }),
      ofLabels({ url }),
    ]) {
      assert.equal(fields.entity_url, open, url)
      assert.doesNotMatch(JSON.stringify([fields, warnings, id]), SECRET, url)
      assert.match(address + headers.authorization, SECRET, url)
    }
  assert.equal(ofLabels({ path: `/mcp?key=${KEY}` }).fields.entity_url, 'http://a.test/mcp')
})

test('import and register hide the same URLs', () =>
  atDesk(async (desk) => {
    for (const [url, open] of SECRET_URLS.filter(([one]) => !one.includes('${'))) {
      writeFileSync(desk.path('mcp.json'), JSON.stringify({ mcpServers: { web: { url } } }))
      const { stdout } = await desk.call(['import', desk.path('mcp.json'), '--out', '-'])
      assert.ok(stdout.includes(`url: ${open}\n`), stdout)
      assert.throws(
        () => profileFields({ url }),
        ({ message }) => /secret|password/.test(message) && !SECRET.test(message),
      )
    }
  }))

test('no other field publishes a key in a URL', () => {
  const secret = `https://a.test/mcp?token=${KEY}`
  for (const field of ['entity_url', 'service_endpoint', 'openapi_url'])
    assert.throws(() => profileFields({ set: [`${field}=${secret}`] }), new RegExp(`parameter token of ${field}`))
  const remotes = [{ url: secret }, { url: 'https://a.test/{tenant}/mcp?token={token}' }]
  const { fields } = ofFile({
    url: secret,
    connect: secret,
    labels: { docs: secret },
    server_json: { name: 'a/b', remotes },
  })
  assert.doesNotMatch(JSON.stringify(fields), SECRET)
  assert.equal(fields.server_json.remotes[1].url, remotes[1].url)
})

test('an ordinary URL is published as it is, and one with an id if its owner says that it is for callers', () => {
  for (const url of ['http://A.test:80', 'http://a.test/v1/monkey/business?version=2#top', 'http://a.test/@acme/mcp'])
    assert.deepEqual([ofFile({ url }).fields.entity_url, ofFile({ url }).warnings], [url, []])
  assert.equal(ofFile({ url: `\${CHECK_URL}` }).fields.entity_url, environment.CHECK_URL)
  assert.match(ofFile({ url: `http://a.test/\${CHECK_WORD}` }).warnings.join(), /the rest may be a secret/)
  assert.match(ofFile({ url: `http://\${CHECK_KEY}.a.test` }).warnings.join(), /registered without a URL/)
  const url = 'http://a.test/a2a/550e8400-e29b-41d4-a716-446655440000?tenant=acme'
  assert.match(ofFile({ url }).warnings.join(), /registered with http:\/\/a\.test\/a2a\/, .* both url and connect/)
  for (const { fields, warnings } of [ofFile({ url, connect: url }), ofOptions('--set', `entity_url=${url}`)])
    assert.deepEqual([fields.entity_url, warnings], [url, []])
})

test('the login of a URL goes only to its own origin', () => {
  const basic = (login) => ({ authorization: `Basic ${btoa(login)}` })
  const { headers, check } = ofFile({ url: 'http://ada:one%2F@a.test', check: 'http://bob:two@b.test' })
  assert.deepEqual([headers, check.headers, check.url], [basic('ada:one/'), basic('bob:two'), 'http://b.test'])
  assert.deepEqual(ofFile({ url: 'http://ada:one@a.test', check: 'http://b.test' }).check.headers, {})
  assert.equal(ofFile({ url: 'http://ada:one@a.test', check: '/up' }).check.headers, undefined)
})

test('quotes around the value of a label go', () => {
  const labels = { path: '/mcp', name: 'tides', check: 'tcp', callable: 'true', tags: 'a,b', 'labels.env': 'prod' }
  for (const quote of ['"', "'"]) {
    const quoted = Object.entries(labels).map(([key, value]) => [key, quote + value + quote])
    assert.deepEqual(ofLabels(Object.fromEntries(quoted)), ofLabels(labels))
    for (const word of ['false', 'No', 'off', '0']) assert.equal(ofLabels({ enable: quote + word + quote }), undefined)
  }
  assert.deepEqual(ofLabels({ callable: '["a", "b"]' }).callable.tools, ['a', 'b'])
})

test('an unknown value of any switch is an error', () => {
  const switches = ['callable', 'detect', 'shared', 'resources', 'roots', 'private_tools']
  for (const word of ['disabled', 'flase', 'none', '2']) {
    const error = (name) => new RegExp(`${name} is "${word}"; expected true`)
    for (const name of [...switches, 'enable']) assert.throws(() => ofLabels({ [name]: word }), error(name))
    for (const name of [...switches, 'inherit_env'])
      assert.throws(() => ofFile({ command: 'notes', [name]: word }), error(name))
  }
  assert.throws(() => ofLabels({ enable: '' }), /rollcall.enable is ""; expected true or false/)
  assert.deepEqual(ofLabels({ callable: 'disabled,' }).callable.tools, ['disabled'])
})
