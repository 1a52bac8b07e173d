/** Opens a page in Chromium that loads the bundled client from a separate origin. */
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { after, type TestContext } from 'node:test'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'

/** The same engine without the browser's own windows, which cost twice as much processor time as a test's pages. */
const HEADLESS_SHELL = '/usr/bin/chromium-headless-shell'
export const CHROMIUM = process.env.CHROMIUM ?? (existsSync(HEADLESS_SHELL) ? HEADLESS_SHELL : '/usr/bin/chromium')
/** Without these options, Chromium draws on an emulated graphics card. */
const NO_GPU = ['--disable-gpu', '--disable-software-rasterizer']
const CLIENT = fileURLToPath(new URL('../../packages/clients/client/src/index.ts', import.meta.url))
const HTML = `<!doctype html><title>rollcall client</title><script type="module">
import * as client from '/client.js'
globalThis.rollcall = client
</script>`

/** Reason for which no browser can be started; undefined if one can. */
export const browserMissing: string | undefined = existsSync(CHROMIUM)
  ? undefined
  : `${CHROMIUM} not found; install chromium-headless-shell or set CHROMIUM`

/** Starts Chromium without its sandbox, which does not work for root in containers and CI. */
export const launchBrowser = (args: readonly string[] = []): Promise<Browser> =>
  chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox', ...NO_GPU, ...args] })

/** Starts one browser for the tests of a file. Returns a function that opens a page with its own storage, until its test ends. */
export const sharedBrowser = (): ((t: TestContext, options?: BrowserContextOptions) => Promise<Page>) => {
  let launched: Promise<Browser> | undefined
  after(async () => (await launched)?.close())
  return async (t, options) => {
    launched ??= launchBrowser()
    const page = await (await launched).newPage(options)
    t.after(() => page.close())
    return page
  }
}

export const headline = (page: Page, text: string | RegExp): Promise<void> =>
  page.locator('h1').filter({ hasText: text }).waitFor()

/**
 * Returns serious accessibility problems, and what is wider than the window, in light at 1280 px and in dark at 400 px. The page
 * needs the option `bypassCSP`.
 */
export const faultsOf = async (page: Page): Promise<readonly string[]> => {
  await page.evaluate(readFileSync(new URL(import.meta.resolve('axe-core')), 'utf8'))
  const faults: string[] = []
  for (const [colorScheme, width] of [
    ['dark', 400],
    ['light', 1_280],
  ] as const) {
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize({ width, height: 900 })
    const found = await page.evaluate(async () => {
      for (const details of document.querySelectorAll('details')) details.open = true
      const { axe } = globalThis as unknown as { axe: typeof import('axe-core') }
      const { violations } = await axe.run({ resultTypes: ['violations'], preload: false })
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')
      const wide = [...document.querySelectorAll('html, nav, .rows')].filter((one) => one.scrollWidth > one.clientWidth)
      return [
        ...serious.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`),
        ...wide.map(({ localName, scrollWidth }) => `${localName} is ${scrollWidth} px wide`),
      ]
    })
    faults.push(...found.map((fault) => `${page.url()}, ${width} px: ${fault}`))
  }
  return faults
}

export interface ClientPage {
  readonly page: Page
  /** Uncaught errors of the page. */
  readonly errors: readonly string[]
  close(): Promise<void>
}

export const openClientPage = async (): Promise<ClientPage> => {
  const script = await bundle()
  const server = serve({ '/': ['text/html', HTML], '/client.js': ['text/javascript', script] })
  let browser: Browser | undefined
  const close = async (): Promise<void> => {
    await browser?.close()
    server.closeAllConnections()
    server.close()
  }
  try {
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    browser = await launchBrowser()
    const page = await browser.newPage()
    const errors: string[] = []
    page.on('pageerror', (error) => errors.push(error.message))
    const address = server.address()
    await page.goto(`http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}/`)
    await page.waitForFunction(() => 'rollcall' in globalThis)
    return { page, errors, close }
  } catch (error) {
    await close()
    throw error
  }
}

const bundle = async (): Promise<string> => {
  const { outputFiles } = await build({
    entryPoints: [CLIENT],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    conditions: ['@rollcall/source'],
  })
  return outputFiles[0]?.text ?? ''
}

const serve = (files: Readonly<Record<string, readonly [type: string, text: string]>>): Server =>
  createServer(({ url = '' }, response) => {
    const [type, text] = files[url] ?? []
    if (type === undefined) response.writeHead(204).end()
    else response.writeHead(200, { 'content-type': type }).end(text)
  })
