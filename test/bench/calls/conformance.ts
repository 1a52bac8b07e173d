/**
 * Runs MCP's conformance suite against its reference server, directly and at the own address of its service. Both are foreign
 * programs: ROLLCALL_CONFORMANCE is the command of the suite, and ROLLCALL_CONFORMANCE_SERVER the URL of the running server.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { plainClient } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from './stage.ts'

const REVISIONS = ['2025-11-25', '2026-07-28']

/** The suite has no option for a token. */
const proxyWithToken = async (port, url, token) => {
  const proxy = createServer((asked, answer) => {
    const passed = request(url, {
      method: asked.method,
      headers: { ...asked.headers, authorization: `Bearer ${token}` },
    })
    passed.once('response', (response) => {
      answer.writeHead(response.statusCode, response.headers).flushHeaders()
      pipeline(response, answer, () => undefined)
    })
    answer.once('close', () => passed.destroy())
    asked.pipe(passed.on('error', () => answer.destroy()))
  })
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  return proxy
}

/** Returns the checks of each scenario. */
const runSuite = async (command, url, revision, folder) => {
  const words = ['server', '--url', url, '--suite', 'all', '--spec-version', revision, '--output-dir', folder]
  // Its exit code only says that some scenario has failed.
  await new Promise((resolve) => execFile(command, words, { maxBuffer: 2 ** 26 }, resolve))
  return new Map(
    readdirSync(folder).map((name) => [
      name.replace(/^server-|-\d{4}-\d\d-\d\dT.*/g, ''),
      JSON.parse(readFileSync(join(folder, name, 'checks.json'), 'utf8')),
    ]),
  )
}

const faultsOf = (checks = [{ status: 'FAILURE' }]) =>
  checks.filter(({ status }) => status === 'FAILURE' || status === 'WARNING')

export const conformance = async ({ say }) => {
  const { ROLLCALL_CONFORMANCE: command, ROLLCALL_CONFORMANCE_SERVER: server } = process.env
  if (!command || !server) throw new Error('set ROLLCALL_CONFORMANCE and ROLLCALL_CONFORMANCE_SERVER')
  const port = await freePort()
  const origin = `http://127.0.0.1:${port}`
  // One scenario expects a foreign page to be refused. The proxy gives that page a token, so only a list of origins refuses it.
  return onStage(2, [`security.cors_origins=${origin}`], async ({ desk, urls, env, mint, watch }) => {
    env.ROLLCALL_REGISTRY_URL = urls[0]
    watch('reference', [{ name: 'reference', url: server, resources: true, roots: true }])
    const [address, token, figures] = [`${urls[1]}/mcp/bench/reference`, await mint(), []]
    await until(60_000, 'the service', async () => (await plainClient(address, token).begin()).status === 200)
    const proxy = await proxyWithToken(port, address, token)
    try {
      for (const revision of REVISIONS) {
        const direct = await runSuite(command, server, revision, desk.path(`direct-${revision}`))
        const through = await runSuite(command, `${origin}/mcp`, revision, desk.path(`through-${revision}`))
        const passing = [...direct.keys()].filter(
          (name) => !faultsOf(direct.get(name)).some(({ status }) => status === 'FAILURE'),
        )
        const lost = passing.filter((name) => faultsOf(through.get(name)).length > faultsOf(direct.get(name)).length)
        for (const name of lost)
          for (const { id, errorMessage } of faultsOf(through.get(name))) say(`${name}, ${id}: ${errorMessage}`)
        figures.push(
          { what: `${revision}: scenarios that pass directly, of ${direct.size}`, value: passing.length, unit: '' },
          {
            what: '… of these, with a failure or a warning more through rollcall',
            value: lost.length,
            unit: '',
            goal: { is: 'at most', value: 0 },
          },
        )
      }
    } finally {
      proxy.close().closeAllConnections()
    }
    return figures
  })
}
