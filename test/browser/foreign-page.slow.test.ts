/** `rollcall dev` in a real browser: its own dashboard logs in by a link, and a page of another origin gets nothing. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { browserMissing, launchBrowser } from './page.ts'

/** Runs in the page. Returns what it could read, by the way in which it asked. */
const attack = async ({ url, registration, known }) => {
  const read = (path, init) => fetch(url + path, init).then(async (answer) => `${answer.status} ${await answer.text()}`)
  const firstOf = (source) =>
    new Promise((resolve) => {
      source.onmessage = source.onopen = () => resolve('opened')
      source.onerror = () => resolve('failed')
    }).finally(() => source.close())
  const mcp = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"jsonrpc":"2.0","id":1,"method":"ping"}',
  }
  await fetch(`${url}/v1/entities/${known}/card`, { mode: 'no-cors' })
  return {
    services: await read('/v1/services?implied=true'),
    card: await read(`/v1/entities/${known}/card`),
    registration: await read('/v1/entities', { method: 'POST', body: registration }),
    mcp: await read('/mcp', mcp),
    events: await firstOf(new EventSource(`${url}/v1/events`)),
    activity: await firstOf(new WebSocket(`${url.replace('http', 'ws')}/v1/ws/activity`)),
  }
}

test('a page of another origin gets nothing from rollcall dev, also by DNS rebinding', { skip: browserMissing }, (t) =>
  atBuiltDesk(async (desk) => {
    const asked = []
    const site = createServer((request, response) => {
      asked.push(request.url)
      response.writeHead(200, { 'content-type': 'text/html' }).end('<title>page</title>')
    }).listen(0, '127.0.0.1')
    t.after(() => site.close().closeAllConnections())
    await once(site, 'listening')
    const [port, siteUrl] = [await freePort(), `http://127.0.0.1:${site.address().port}`]
    const url = `http://127.0.0.1:${port}`
    const ports = ['--http-port', `${port}`, '--mesh-port', `${await freePort()}`]
    const dev = desk.start(['dev', '--nodes', '1', '--agents', '0', '--data', desk.path('data'), ...ports])
    const browser = await launchBrowser(['--host-resolver-rules=MAP rebound.test 127.0.0.1'])
    try {
      await dev.printed(/Press Ctrl-C/, 120_000)
      const [known, planted] = [new ZyndAgent('payroll'), new ZyndAgent('planted')]
      assert.equal((await known.register(url, { entity_url: `${siteUrl}/payroll` })).status, 201)
      const page = await browser.newPage()
      const rebound = `http://rebound.test:${port}`
      for (const [from, to] of [
        [siteUrl, url],
        [`${rebound}/health`, rebound],
      ]) {
        await page.goto(from)
        const input = { url: to, registration: planted.registration({ entity_url: siteUrl }), known: known.id }
        for (const [way, answer] of Object.entries(await page.evaluate(attack, input)))
          assert.match(answer, /^failed$|^403 (?!.*payroll)/, `${way} from ${from}`)
      }
      assert.equal(await planted.status(url), 404)
      assert.deepEqual(
        asked.filter((path) => path.includes('payroll')),
        [],
        'the node has fetched nothing',
      )

      const link = (await desk.call(['dashboard', '-q', '--registry', url])).stdout.trim()
      await page.goto(link)
      await page.getByRole('button', { name: 'the machine of node-1' }).waitFor()
      assert.equal(page.url(), `${url}/`)
    } finally {
      await browser.close()
      dev.kill('SIGTERM')
      await dev.ended
    }
  }),
)
