/**
 * Takes the pictures of docs/walkthrough.md from the cluster of `rollcall dev`.
 *
 *   node scripts/bootstrap.mjs test/browser/walkthrough-screenshots.ts
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { Fleet } from './fleet.ts'
import { headline, launchBrowser } from './page.ts'

const WEATHER = {
  name: 'weather',
  entity_url: 'http://127.0.0.1:5000',
  category: '',
  tags: ['forecast'],
  summary: 'Forecasts by city',
}

const data = await mkdtemp(join(tmpdir(), 'rollcall-walkthrough-'))
const port = await freePort()
const options = ['--no-open', '--data', data, '--http-port', `${port}`, '--mesh-port', `${port + 3}`]
const dev = spawn(process.execPath, [ROLLCALL, 'dev', ...options], { stdio: ['ignore', 'pipe', 'pipe'] })
killWithThisProcess(dev, 'SIGTERM')
const ended = once(dev, 'exit')
let output = ''
for (const stream of [dev.stdout, dev.stderr]) stream.on('data', (text) => (output += text))

const url = `http://127.0.0.1:${port}`
const fleet = new Fleet(url)
const browser = await launchBrowser()
const page = await browser.newPage()
page.setDefaultTimeout(45_000)

const take = async (name: string, path: string, expected: string | RegExp, height = 700): Promise<void> => {
  await page.setViewportSize({ width: 1_180, height })
  await page.goto(url + path)
  await headline(page, expected).catch(async (cause) => {
    throw new Error(`expected ${expected}; the page shows: ${await page.textContent('body')}`, { cause })
  })
  await page.locator('footer .version').waitFor()
  await page.screenshot({ path: `docs/images/walkthrough-${name}.png` })
}

try {
  await until(90_000, 'the demo runs', async () => /active on all/.test(output))
  await take('start', '/', /^\d+ services are healthy\. All 3 nodes agree/)
  const weather = await fleet.start(undefined, { fields: WEATHER })
  await take('agent', '/services/weather', 'is healthy', 760)
  await weather.end('stopped')
  await take('stopped', '/', 'All 3 nodes agree')
  await weather.start()
  await take('search', '/agents?q=forecast', 'result', 400)
  const pid = /node-2 .*\(pid (\d+)\)/.exec(output)?.[1]
  if (pid === undefined) throw new Error(`expected the pid of node-2 in: ${output}`)
  process.kill(Number(pid), 'SIGKILL')
  await take('lost-node', '/', /^\d+ services are healthy\. node-2 does not answer/)
} finally {
  await browser.close()
  await fleet.stop()
  dev.kill('SIGTERM')
  await ended
  await rm(data, { recursive: true })
}
