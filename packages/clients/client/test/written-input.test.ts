/** URLs and proxy variables as people write them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { EndpointCheck, nobleSigner, proxyFor, RollcallClient, searchPath, signedFetch } from '../src/index.ts'
import { BYPASSED, INVALID_REGISTRIES, REGISTRIES } from './written-input.ts'

test('registries may lack a scheme, and have a prefix, slashes and commas', () => {
  for (const [text, url] of REGISTRIES) assert.equal(new RollcallClient({ registries: [text] }).registry, url, text)
})

test('an invalid registry is refused with the cause and without its password', () => {
  for (const [text, cause] of INVALID_REGISTRIES) {
    assert.throws(
      () => new RollcallClient({ registries: [text] }),
      (error: Error) => error.message.includes(cause) && !inspect(error).includes('made-up'),
      text,
    )
  }
})

test('NO_PROXY covers domains, ports, addresses and networks, and loopback is always direct', () => {
  for (const [url, NO_PROXY, isDirect] of BYPASSED) {
    const proxy = proxyFor(url, { HTTP_PROXY: 'proxy.test:3128', NO_PROXY })
    assert.equal(proxy?.origin, isDirect ? undefined : 'http://proxy.test:3128', `${url} with ${NO_PROXY}`)
  }
})

test('each scheme has its variable, lowercase wins, and no password can be printed', () => {
  const variables = { HTTP_PROXY: 'http://a:1', http_proxy: 'http://b:1/', HTTPS_PROXY: 'http://ada:made-up%40%@c:1' }
  assert.equal(proxyFor('ws://registry.test', variables)?.origin, 'http://b:1')
  const secure = proxyFor('wss://registry.test', variables)
  assert.deepEqual(secure?.headers(), { 'proxy-authorization': `Basic ${btoa('ada:made-up@%')}` })
  assert.doesNotMatch(inspect(secure), /made-up/)
  assert.throws(
    () => proxyFor('http://registry.test', { HTTP_PROXY: 'http://ada:made-up/word@c:1' }),
    (error: Error) => /^HTTP_PROXY has a password with/.test(error.message) && !inspect(error).includes('made-up'),
  )
})

test('the key set in a signed request keeps the prefix of the registry', async () => {
  const fetch = async (request: unknown) => new Response((request as Request).headers.get('signature-agent'))
  const ask = signedFetch({ signer: nobleSigner(new Uint8Array(32)), registry: 'https://a.test/registry/', fetch })
  const header = await (await ask('https://b.test')).text()
  assert.match(header, /^sig1="https:\/\/a\.test\/registry\/v1\/entities\/[^/]+\/jwks\.json";type=jwks_uri$/)
})

test('a check publishes no password of its URL', async () => {
  const detail = await new Promise<string>((resolve) => {
    const check = new EndpointCheck({
      url: 'http://ada:made-up@127.0.0.1:1/',
      onChange: (_isUp, text) => {
        resolve(text)
        queueMicrotask(() => check.stop())
      },
    })
    check.start()
  })
  assert.match(detail, /^http:\/\/127\.0\.0\.1:1\/ is unreachable: .*credentials/)
  assert.doesNotMatch(detail, /made-up/)
})

test('version, labels and all tags select in a search', () => {
  const path = searchPath({ version: '2.0.0', labels: { env: 'prod' }, allTags: ['a', 'b'] })
  assert.equal(path, '/v1/search?all_tags=a&all_tags=b&label=env%3Aprod&version=2.0.0')
})

test('warnings of a node reach the caller', async () => {
  const warnings = ['unknown parameter "tga" was ignored']
  const seen: string[] = []
  const fetch = async () => Response.json({ results: [], warnings })
  const client = new RollcallClient({ registries: ['http://a.test'], fetch, onWarning: (text) => seen.push(text) })
  assert.deepEqual([(await client.search()).warnings, seen], [warnings, warnings])
})
