import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  cutText,
  foldText,
  isSelected,
  jsonProblem,
  maskControls,
  parseDuration,
  parseHostPort,
  parseHttpUrl,
  parseIp,
  profileWarnings,
  type Result,
  withoutCredentials,
} from '../src/index.ts'

const shown = <T>(result: Result<T>): T | string => (result.ok ? result.value : result.message)

test('a URL that no client can use is refused with the cause', () => {
  for (const [text, cause] of [
    ['http://127.0.0.1:$PORT', /port "\$PORT".*variable was not expanded/],
    ['http://$HOST:5000', /host "\$HOST".*variable was not expanded/],
    ['http://host:/a', /port ""/],
    ['http://host:0', /from 1 to 65535/],
    ['http://host:65536', /from 1 to 65535/],
    ['http://:5000', /no host/],
    ['http:///a', /no host/],
    ['http://::1:5000', /without brackets/],
    ['http://0.0.0.0:5000', /0\.0\.0\.0, on which a server listens/],
    ['http://[0::0]', /\[::\], on which/],
    ['http://[::ffff:0.0.0.0]', /on which/],
    ['http://5000', /neither a name/],
    ['http://a..b', /neither a name/],
    ['http://a/b c', /space/],
    ['http://a\\b', /backslash/],
    ['localhost:8081', /must start with http/],
    ['ftp://a', /must start with http/],
  ] as const)
    assert.match(String(shown(parseHttpUrl(text))), cause, text)
})

test('ordinary URLs are accepted', () => {
  for (const [text, href] of [
    [' HTTP://Example.org:80 ', 'http://example.org/'],
    ['localhost:8081', 'http://localhost:8081/'],
    ['https://[::1]:5000/@ada?b=c@d', 'https://[::1]:5000/@ada?b=c@d'],
    ['http://my_service/a', 'http://my_service/a'],
    ['https://bücher.example', 'https://xn--bcher-kva.example/'],
  ] as const) {
    const url = parseHttpUrl(text, { defaultScheme: 'http' })
    assert.equal(url.ok && url.value.href, href)
  }
})

test('the URL of an entity may have a short form of IPv4, unless it leads nowhere', () => {
  const hostOf = (text: string): string | false => {
    const url = parseHttpUrl(text, { ofEntity: true })
    return url.ok && url.value.host
  }
  assert.deepEqual(['http://127.1:5000', 'http://0:5000', 'http://5000'].map(hostOf), ['127.0.0.1', '0.0.0.0', false])
})

test('the warning about a URL names each of its problems once', () => {
  for (const [text, warning] of [
    ['http://agent.invalid:0/a b', /^entity_url has a space[^;]*; entity_url has the port "0"[^;]*$/],
    ['http://0.0.0.0:/a b', /has a space.*has the port "".*has the host 0\.0\.0\.0/],
    ['http://ada:made-up@agent.invalid:0', /^(?!.*made-up).*password.*has the port "0"/],
    ['http://[::1]/a b', /^entity_url has a space[^;]*$/],
  ] as const)
    assert.match(String(profileWarnings({ entity_url: text })), warning)
})

test('O7: a selector does not match a label with an invalid key', () => {
  const labels = [{ key: 'env', value: undefined }]
  const selects = (key: string): boolean => isSelected({ tags: [], labels: { [key]: 'prod' } }, { labels })
  assert.deepEqual(['Env', ' env'].map(selects), [true, false])
})

test('a password is refused, removed and never quoted', () => {
  for (const password of ['made-up', 'made/up', 'made#up', 'made@up', 'made up']) {
    const text = `http://ada:${password}@host/a`
    assert.match(String(shown(parseHttpUrl(text))), /user name or password/)
    assert.equal(withoutCredentials(text), 'http://host/a')
    const proxy = parseHttpUrl(text, { allowCredentials: true })
    assert.doesNotMatch(proxy.ok ? proxy.value.href : proxy.message, /made/)
  }
  assert.equal(withoutCredentials('ada:made-up@host:80'), 'host:80')
})

test('addresses are read in every usual spelling', () => {
  const read = (text: string): unknown => shown(parseHostPort(text, { defaultHost: 'h', defaultPort: 1 }))
  assert.deepEqual(['a:2', '[::1]:2', ':2', ' 2 ', '::1', '[::]', 'a'].map(read), [
    { host: 'a', port: 2 },
    { host: '::1', port: 2 },
    { host: 'h', port: 2 },
    { host: 'h', port: 2 },
    { host: '::1', port: 1 },
    { host: '::', port: 1 },
    { host: 'a', port: 1 },
  ])
  assert.match(String(read('::1:8080')), /ambiguous/)
  assert.match(String(read('a:$PORT')), /not a number/)
  assert.match(String(read('http://a:1')), /scheme/)
  for (const text of ['192.0.2.2', '192.0.2.2:4711', '::FFFF:192.0.2.2', '[::ffff:c000:202]:1'])
    assert.deepEqual(parseIp(text), { address: '192.0.2.2', family: 4 }, text)
  for (const text of ['2001:DB8:0::01', '[2001:db8::1]:443', '2001:db8::1%eth0'])
    assert.deepEqual(parseIp(text), { address: '2001:db8::1', family: 6 }, text)
  for (const text of ['unknown', '1.2.3', '1.2.3.256', '']) assert.equal(parseIp(text), undefined, text)
})

test('text is cut between characters, compared without case and form, and masked', () => {
  for (const char of ['👩‍👩‍👧', 'e\u0301', '🇩🇪', '👍🏽']) assert.equal(cutText(`abc${char}d`, 4), 'abc')
  assert.equal(cutText('abc😀d', 4), 'abc😀')
  assert.equal(foldText(' CAFE\u0301 '), 'café')
  assert.equal(foldText('Straße ΟΔΟΣ'), foldText('STRASSE οδοσ'))
  assert.equal(maskControls('a\u009b\u202e\nb'), 'a\uFFFD\uFFFD\uFFFDb')
})

test('durations have units', () => {
  const read = (text: string): unknown => shown(parseDuration(text))
  assert.deepEqual(['500ms', '30S', '1.5 min', '1h30m', '30d', '0'].map(read), [500, 30e3, 90e3, 54e5, 2592e6, 0])
  assert.equal(shown(parseDuration('2', { defaultUnit: 's' })), 2000)
  assert.match(String(read('30')), /no unit/)
  for (const text of ['', '-1s', '5x', '1h30', 's']) assert.match(String(read(text)), /not a duration/, text)
})

test('an error in JSON has a position, and exactly the texts that JSON.parse rejects have one', async () => {
  assert.equal(jsonProblem('{\r\n "a": [1],\r\n}'), 'line 2, column 10: a comma before } is not allowed')
  assert.equal(jsonProblem('{"a":"C:\\dir"}'), 'line 1, column 9: a backslash must be written as \\\\')
  const parses = (text: string): boolean => {
    try {
      return JSON.parse(text) !== undefined
    } catch {
      return false
    }
  }
  const edits = fc.tuple(fc.json(), fc.nat(30), fc.constantFrom('', ...'{}[],:"\\ 0-e'), fc.nat(1))
  await fc.assert(
    fc.property(edits, ([json, at, char, removed]) => {
      const text = json.slice(0, at) + char + json.slice(at + removed)
      return (jsonProblem(text) === undefined) === parses(text)
    }),
    { numRuns: 1000 },
  )
})
