import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { stretched, until } from '../e2e/support/wait.ts'

test('a watcher says each time that it has lost its node, and that it is connected again', async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const address = `127.0.0.1:${await freePort()}`
  const first = await cluster.start('a', [], address)
  await atBuiltDesk(async (desk) => {
    writeFileSync(desk.path('services.yaml'), 'services: [{ name: notes, transport: stdio }]\n')
    const watcher = desk.start(['run', '--file', desk.path('services.yaml'), '--registry', address])
    const printed = (...lines) => watcher.printed(new RegExp(lines.join('.*'), 's'), stretched(60_000))
    const [lost, back] = ['the node asked its clients to reconnect', `connected to http://${address}`]
    await until(60_000, 'a heartbeat', async () =>
      /"status": ?"active"/.test((await cluster.command('info notes --json')).stdout),
    )
    await cluster.stop(first)
    const second = await cluster.start('a', [], address)
    await printed(lost, back)
    await cluster.stop(second)
    await printed(lost, back, lost)
  })
})
