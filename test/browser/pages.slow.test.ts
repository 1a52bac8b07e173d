/** Tests the web pages of a node in Chromium. */
import assert from 'node:assert/strict'
import { createDecipheriv, createHash, createPrivateKey, createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, test } from 'node:test'
import type { Browser } from 'playwright-core'
import { Cluster } from '../e2e/support/node-process.ts'
import { browserMissing, launchBrowser } from './page.ts'

const skip = browserMissing ?? false
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex')
let cluster: Cluster
let browser: Browser

before(async () => {
  if (skip !== false) return
  cluster = await Cluster.start(1)
  browser = await launchBrowser()
})

after(async () => {
  if (skip !== false) return
  await browser?.close()
  await cluster.stop()
})

test('in Chromium, the onboarding page creates a key that only the requesting program can decrypt', {
  skip,
}, async (t) => {
  const state = 'Zq-3_'.repeat(9)
  const program = createServer((request, response) => {
    response.end(request.url?.startsWith('/callback') === true ? 'done' : '')
  })
  program.listen(0, '127.0.0.1')
  await once(program, 'listening')
  t.after(() => {
    program.closeAllConnections()
    program.close()
  })
  const { port } = program.address() as AddressInfo
  const info = (await (await fetch(`${cluster.node(0).url}/v1/info`)).json()) as {
    developer_onboarding: { mode: string; auth_url: string }
  }
  assert.equal(info.developer_onboarding.mode, 'restricted')
  const page = await browser.newPage()
  const errors: string[] = []
  page.on('pageerror', (error) => errors.push(error.message))
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()))
  const askedFor: string[] = []
  page.on('request', (request) => askedFor.push(request.url()))
  const called = page.waitForURL(/\/callback\?/)
  await page.goto(`${info.developer_onboarding.auth_url}?callback_port=${port}&state=${state}&name=Gr%C3%B6%C3%9Fe`)
  await called
  const query = new URL(page.url()).searchParams
  assert.deepEqual([new URL(page.url()).host, query.get('state')], [`127.0.0.1:${port}`, state])

  const bytes = Buffer.from(query.get('private_key_enc') ?? '', 'base64')
  const decipher = createDecipheriv('aes-256-gcm', createHash('sha256').update(state).digest(), bytes.subarray(0, 12))
  decipher.setAuthTag(bytes.subarray(-16))
  const text = Buffer.concat([decipher.update(bytes.subarray(12, -16)), decipher.final()]).toString('utf8')
  const secret = Buffer.from(text, 'base64')
  assert.equal(secret.length, 64)
  const key = createPrivateKey({
    key: Buffer.concat([PKCS8_HEAD, secret.subarray(0, 32)]),
    format: 'der',
    type: 'pkcs8',
  })
  const publicKey = createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-32)
  assert.deepEqual(secret.subarray(32), publicKey)
  const id = createHash('sha256').update(publicKey).digest('hex').slice(0, 32)
  assert.equal(query.get('developer_id'), `zns:dev:${id}`)
  const known = await fetch(`${cluster.node(0).url}/v1/developers/zns:dev:${id}`)
  assert.equal(((await known.json()) as { name: string }).name, 'Größe')
  const received = askedFor.filter((url) => !url.startsWith(`http://127.0.0.1:${port}/`))
  assert.ok(received.every((url) => !url.includes('private_key')))
  assert.deepEqual(errors, [])
})

test('in Chromium, the API page lists every operation and can be searched', { skip }, async () => {
  const { url } = cluster.node(0)
  const page = await browser.newPage()
  const errors: string[] = []
  page.on('pageerror', (error) => errors.push(error.message))
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()))
  await page.goto(`${url}/docs`)
  const { paths } = (await (await fetch(`${url}/openapi.json`)).json()) as { paths: Record<string, object> }
  const operations = Object.values(paths).flatMap((methods) => Object.keys(methods)).length
  await page.waitForFunction((count) => document.querySelectorAll('details[id]').length === count, operations)
  await page.fill('#find', 'next_cursor')
  const shown = await page.evaluate(() =>
    [...document.querySelectorAll('details[id]:not([hidden])')].map(({ id }) => id),
  )
  assert.ok(shown.includes('post /v1/search') && !shown.includes('get /health'), shown.join())
  assert.deepEqual(errors, [])
})
