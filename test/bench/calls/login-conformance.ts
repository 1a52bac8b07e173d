/**
 * Runs the scenarios on authorization of MCP's conformance suite, with a node, a watcher and a person as the client. The suite is
 * a foreign program: ROLLCALL_CONFORMANCE is its command.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { watch } from '@rollcall/watcher'
import { accountAt } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from './stage.ts'

/** rollcall offers no extension, and its client id is the URL of its own document, not the one that the suite expects. */
const NOT_OFFERED = /\[extension\]|basic-cimd/
const LOGINS_MAX = 3

/** The suite starts this for each scenario. It hands the scenario to the benchmark, and waits. */
const clientOf = (port) => `
  const context = JSON.parse(process.env.MCP_CONFORMANCE_CONTEXT ?? '{}')
  await fetch('http://127.0.0.1:${port}', { method: 'POST', body: JSON.stringify({ ...context, url: process.argv.at(-1) }) })`

/** Connects, calls, and connects again if the call asks for that. Returns what it was told last. */
const actAsPerson = async (account, name) => {
  await until(60_000, 'the watcher', async () => (await account.show(name))?.state === 'none')
  await until(60_000, 'its first heartbeat', async () =>
    /^login_required/.test(await account.call(`${name}:test-tool`)),
  )
  let said = 'login_required'
  for (let logins = 0; logins < LOGINS_MAX && said.startsWith('login_required'); logins++) {
    const begun = await account.begin(name)
    if (begun.error) return begun.message
    const back = (await fetch(begun.authorization_url, { redirect: 'manual' })).headers.get('location')
    const done = await account.finish(Object.fromEntries(new URL(back).searchParams))
    if (done.error) return done.message
    said = await account.call(`${name}:test-tool`)
    // One scenario changes its provider after the first call.
    if (!said.startsWith('login_required')) said = await account.call(`${name}:test-tool`)
  }
  return said
}

export const loginConformance = async ({ say }) => {
  const command = process.env.ROLLCALL_CONFORMANCE
  if (!command) throw new Error('set ROLLCALL_CONFORMANCE')
  const listed = (await promisify(execFile)(command, ['list', '--client'])).stdout.match(/auth\/.*/g)
  const scenarios = listed.filter((line) => !NOT_OFFERED.test(line)).map((line) => line.split(' ')[0])
  return onStage(1, [], async ({ desk, urls, env }) => {
    let [number, said] = [0, '']
    const control = createServer(async (request, response) => {
      const { url, client_id, client_secret } = await json(request)
      const [name, token] = [`scenario-${++number}`, env.ROLLCALL_TOKEN]
      const services = [{ name, url, callable: true, login: 'each', protocol: 'mcp', client_id, client_secret }]
      const watcher = await watch({
        registries: urls,
        token,
        name,
        key: desk.path('key'),
        services,
        onEvent: () => undefined,
      })
      said = await actAsPerson(accountAt(urls[0], token), name).catch(String)
      await watcher.stop()
      response.end()
    })
    await once(control.listen(0, '127.0.0.1'), 'listening')
    writeFileSync(desk.path('client.mjs'), clientOf(control.address().port))
    let failed = 0
    for (const scenario of scenarios) {
      const folder = desk.path('results', scenario.replace('/', '-'))
      const words = [
        'client',
        '--command',
        `${process.execPath} ${desk.path('client.mjs')}`,
        '--scenario',
        scenario,
        '-o',
        folder,
      ]
      // Its exit code only says that some check has failed.
      await new Promise((resolve) =>
        execFile(command, [...words, '--timeout', '90000'], { maxBuffer: 2 ** 26 }, resolve),
      )
      const file = readdirSync(folder, { recursive: true }).find((one) => one.endsWith('checks.json'))
      const checks = JSON.parse(readFileSync(join(folder, file), 'utf8'))
      const faults = checks.filter(({ status }) => status === 'FAILURE' || status === 'WARNING')
      const passed = checks.filter(({ status }) => status === 'SUCCESS').length
      say(`${scenario}: ${passed} checks pass; the person is told: ${said.slice(0, 120)}`)
      for (const { id, status, description } of faults) say(`  ${status} ${id}: ${description}`)
      failed += Number(faults.length > 0 || passed === 0)
    }
    control.close()
    return [
      { what: `scenarios of the flows that rollcall offers, of ${listed.length}`, value: scenarios.length, unit: '' },
      { what: '… with a failure or a warning', value: failed, unit: '', goal: { is: 'at most', value: 0 } },
    ]
  })
}
