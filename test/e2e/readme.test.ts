/** Runs the commands of README.md in a shell, in their order. Only the ports differ. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Service } from '@rollcall/client'
import type { Running } from '../../packages/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { newServer, serve } from '../clients/support/mcp-servers.ts'
import { freePortRange } from './support/free-port.ts'
import { Machine } from './support/guide.ts'
import { stretched, until } from './support/wait.ts'

const WAIT_MS = 60_000

const COMMANDS = (readFileSync(join(repoRoot, 'README.md'), 'utf8').match(/^(?:\w+=\w+ )?npx rollcall .*/gm) ?? []).map(
  (line) => line.replace('npx ', '').replace(/ +#.*/, ''),
)

test('the commands of the README work in a row beside the demo, and leave every service healthy', async (t) => {
  const port = await freePortRange(6)
  const registry = `http://127.0.0.1:${port}`
  const machine = new Machine({ ROLLCALL_REGISTRY_URL: registry })
  const own = await serve({ '/mcp': newServer('tides').route })
  const [dev = '', ...commands] = COMMANDS
  const demo = machine.startShell(`exec ${dev} --http-port ${port} --mesh-port ${port + 3}`)
  t.after(async () => {
    demo.kill('SIGINT')
    await demo.ended
    await machine.clear()
    own.close()
  })
  await demo.printed(/^all 7 servers are registered on all 3 nodes$/m, Math.ceil(stretched(WAIT_MS)))
  assert.match(demo.stdout, /^the servers are still starting.*^all 7 servers/ms)

  const servicesAt = async (url: string): Promise<string[]> => {
    const { services } = (await (await fetch(`${url}/v1/services?implied=true`)).json()) as { services: Service[] }
    return services.map(({ name, state }) => `${name} ${state}`).sort()
  }
  const healthy = async (): Promise<number> =>
    (await servicesAt(`http://127.0.0.1:${port + 2}`)).filter((line) => line.endsWith(' healthy')).length
  const running: Running[] = []
  let printed = ''
  for (const command of commands) {
    const line = command.replace('8000', new URL(own.url).port)
    if (!line.includes('rollcall run ')) printed = await machine.shell(line)
    else {
      const before = await healthy()
      const run = machine.startShell(line)
      running.push(run)
      await until(WAIT_MS, `one more service after ${line}`, async () => run.hasEnded || (await healthy()) > before)
      assert.ok(!run.hasEnded, `${line}: ${run.stderr}`)
    }
    if (line.includes(' search ')) assert.match(printed, /inventory:check_stock/)
  }

  assert.match(printed, /kettle/)
  const names = ['checkout', 'helpdesk', 'inventory', 'returns', 'shipping', 'tides']
  assert.deepEqual(
    await servicesAt(registry),
    names.map((name) => `${name} healthy`),
  )
  assert.ok(running.every(({ hasEnded }) => !hasEnded))
})
