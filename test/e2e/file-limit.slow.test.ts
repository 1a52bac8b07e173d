import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { freePort } from './support/free-port.ts'
import { killWithThisProcess, ROLLCALL } from './support/node-process.ts'
import { until } from './support/wait.ts'

const FILES = 256

test('a node turns idle connections away while its store still has files left', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-files-'))
  const port = await freePort()
  const words = [ROLLCALL, 'node', 'start', '--data', folder, '--http', `127.0.0.1:${port}`, '--mesh', '127.0.0.1:0']
  const node = spawn('sh', ['-c', `ulimit -n ${FILES}; exec "$@"`, '-', process.execPath, ...words], {
    stdio: 'ignore',
  })
  killWithThisProcess(node)
  t.after(async () => {
    node.kill('SIGKILL')
    await once(node, 'exit')
    rmSync(folder, { recursive: true })
  })
  const isReady = async () => (await fetch(`http://127.0.0.1:${port}/ready`)).ok
  await until(60_000, 'the node', isReady)

  const sockets = Array.from({ length: FILES + 20 }, () => connect(port, '127.0.0.1').on('error', () => undefined))
  t.after(() => sockets.map((socket) => socket.destroy()))
  await until(20_000, 'the refusals', async () => sockets.filter(({ closed }) => closed).length >= FILES / 2 + 20)
  assert.ok(readdirSync(`/proc/${node.pid}/fd`).length < FILES - 50)

  for (const socket of sockets) socket.destroy()
  await until(20_000, 'new connections', isReady)
})
