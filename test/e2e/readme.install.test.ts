/** Runs the commands and the agent of README.md, in their order. Only the ports differ. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { repoRoot } from '../../scripts/repo.ts'
import { installPackage } from './support/example-agent.ts'
import { freePortRange } from './support/free-port.ts'
import { Machine } from './support/guide.ts'
import { stretched, until } from './support/wait.ts'

const WAIT_MS = 60_000

test('the agent of the README is found at another node until it is killed, and the demo answers a call', async (t) => {
  const port = await freePortRange(6)
  const [first, third] = [port, port + 2].map((one) => `http://127.0.0.1:${one}`)
  const readme = readFileSync(join(repoRoot, 'README.md'), 'utf8')
    .replaceAll('http://127.0.0.1:8081', first)
    .replaceAll('http://127.0.0.1:8083', third)
  const [dev, search, call, ...others] = readme.match(/(?<=^npx )rollcall .*?(?= +#|$)/gm)
  assert.deepEqual(others, [])

  // The folder is inside the checkout so that module resolution finds the packages.
  await mkdir(join(repoRoot, '.data'), { recursive: true })
  const folder = await mkdtemp(join(repoRoot, '.data/readme-'))
  const machine = new Machine({ ROLLCALL_REGISTRY_URL: first })
  const demo = machine.startShell(`exec ${dev} --http-port ${port} --mesh-port ${port + 3}`)
  t.after(async () => {
    demo.kill('SIGINT')
    await demo.ended
    await machine.clear()
    await rm(folder, { recursive: true })
  })
  await installPackage(folder)
  await demo.printed(/^all 7 servers are registered on all 3 nodes$/m, Math.ceil(stretched(WAIT_MS)))
  assert.match(demo.stdout, /^the servers are still starting.*^all 7 servers/ms)

  writeFileSync(join(folder, 'agent.mjs'), /^```js\n(.*?)^```$/ms.exec(readme)[1])
  const agent = machine.startShell(`exec '${process.execPath}' '${folder}/agent.mjs'`)
  await until(WAIT_MS, 'the agent at the third node', async () => /^tides +healthy/m.test(await machine.shell(search)))
  assert.match(await machine.shell(call), /kettle/)

  const stateAt = async (url) => {
    const { services } = await (await fetch(`${url}/v1/services?implied=true`)).json()
    return Object.fromEntries(services.map(({ name, state }) => [name, state]))
  }
  const shop = {
    checkout: 'healthy',
    helpdesk: 'healthy',
    inventory: 'healthy',
    returns: 'healthy',
    shipping: 'healthy',
  }
  assert.deepEqual(await stateAt(first), { ...shop, tides: 'healthy' })
  agent.kill('SIGKILL')
  await until(WAIT_MS, 'the end of the agent', async () => (await stateAt(third)).tides === 'down')
})
