import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { atDesk } from '../../packages/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { until } from '../e2e/support/wait.ts'

test('a watcher says why it has lost its node, and where it is connected now', async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const [a, b] = [await cluster.start('a', []), await cluster.start('b', [])]
  await atDesk(async (desk) => {
    writeFileSync(desk.path('services.yaml'), 'services: [{ name: notes, transport: stdio }]\n')
    const watcher = desk.start(['run', '--file', desk.path('services.yaml'), '--registry', a.url, '--registry', b.url])
    await until(60_000, 'a heartbeat', async () =>
      /"status": ?"active"/.test((await cluster.command('info notes --json')).stdout),
    )
    await cluster.stop(a)
    await watcher.printed(
      new RegExp(`to ${a.url}: the node asked its clients to reconnect.*connected to ${b.url}`, 's'),
    )
  })
})
