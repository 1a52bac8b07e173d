/** Each page of the dashboard: the CPU time of its requests, and of the browser's main thread. */
import { VIEWS } from '../../../packages/node/gateway/src/pages/dashboard.ts'

const STILL_MS = 300

export const timePages = async ({ admin, instance }, meter, browser, note) => {
  const values = { ':handle/:name': 'bench/shop-0', ':id': instance }
  for (const view of VIEWS) {
    const page = await browser.newPage()
    await page.addInitScript(
      (token) => sessionStorage.setItem('rollcall:credentials', JSON.stringify({ token })),
      admin,
    )
    const tools = await page.context().newCDPSession(page)
    await tools.send('Performance.enable', { timeDomain: 'threadTicks' })
    let [open, lastMs] = [0, performance.now()]
    const count = (step) => (request) => {
      if (!request.url().includes('/v1/events')) [open, lastMs] = [open + step, performance.now()]
    }
    page.on('request', count(1)).on('requestfinished', count(-1)).on('requestfailed', count(-1))
    const load = async () => {
      await page.goto(
        meter.url + view.replace(/:.*/, (parameters) => (view === '/services/:id' ? 'shop-0' : values[parameters])),
      )
      while (open > 0 || performance.now() - lastMs < STILL_MS) await page.waitForTimeout(STILL_MS / 3)
      const { metrics } = await tools.send('Performance.getMetrics')
      await page.close()
      return 1_000 * metrics.find(({ name }) => name === 'TaskDuration').value
    }
    note(`page ${view}`, await meter.during(load))
  }
}
