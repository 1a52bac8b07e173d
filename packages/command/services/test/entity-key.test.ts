/** `register` and `run` create a missing key. The registry is a server that rejects every request. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, test } from 'node:test'
import { atDesk } from '../../cli/test/command.ts'

const server = createServer((_, response) => response.writeHead(403).end('{"error":"forbidden","message":"closed"}'))
await once(server.listen(0, '127.0.0.1'), 'listening')
after(() => server.close().closeAllConnections())
const registry = { ROLLCALL_REGISTRY_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
const NEW = ['--name', 'weather', '--url', registry.ROLLCALL_REGISTRY_URL]

for (const verb of ['register', 'run']) {
  test(`${verb} creates a missing key once and prints its path, also with --quiet`, () =>
    atDesk(async (desk) => {
      const path = desk.path('.rollcall/key.json')
      const racing = await Promise.all([1, 2].map(() => desk.call([verb, ...NEW, '--quiet'], registry)))
      assert.equal(racing.filter(({ stderr }) => stderr.startsWith(`created a new key in ${path};`)).length, 1)
      for (const { stderr } of racing) assert.match(stderr, /forbidden/)
      assert.equal(statSync(path).mode & 0o777, 0o600)
      const key = readFileSync(path, 'utf8')
      assert.doesNotMatch((await desk.call([verb, ...NEW], registry)).stderr, /created/)
      assert.equal(readFileSync(path, 'utf8'), key)
    }))

  test(`${verb} creates no key for a rejected command line, and keeps an invalid key file`, () =>
    atDesk(async (desk) => {
      const developer = ['--developer-key', desk.path('developer.json')]
      for (const wrong of [['--url', 'ftp://a'], ['--index', '1'], ['--token', '"'], ['--registry', '::'], developer]) {
        assert.notEqual((await desk.call([verb, ...NEW, ...wrong], registry)).code, 0)
        assert.deepEqual(readdirSync(desk.home), [], wrong.join(' '))
      }
      writeFileSync(desk.path('broken.json'), 'notes')
      const { stderr } = await desk.call([verb, ...NEW, '--key', desk.path('broken.json')], registry)
      assert.match(stderr, /broken\.json: the key file is not a JSON object/)
      assert.equal(readFileSync(desk.path('broken.json'), 'utf8'), 'notes')
    }))
}

test('run without a name reports a missing key and creates none', () =>
  atDesk(async (desk) => {
    const { code, stderr } = await desk.call(['run', '--key', desk.path('mistyped.json')], registry)
    assert.equal(code, 3)
    assert.match(stderr, /mistyped\.json does not exist; pass --key FILE .* or --name and --url/)
    assert.deepEqual(readdirSync(desk.home), [])
  }))
