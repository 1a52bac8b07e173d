/** A command that ends before its check has ever passed does not stay "starting". */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { hasFailed, startRegistry } from './support/registry.ts'

const { newDesk, shown } = await startRegistry()
const servers = await new ManyServers().start()
servers.failing.add('/health')
after(() => servers.stop())

const starting = async (name) => {
  const check = ['--check', `${servers.url}/health`, '--start-period', '1h', '--drain', '0']
  const command = ['sh', '-c', 'echo "pid $$"; exec sleep 3600']
  const running = (await newDesk()).start(['run', '--name', name, '--url', servers.url, ...check, '--', ...command])
  await shown(name, (entity) => hasFailed(entity) && entity.state === 'starting')
  return running
}

test('one that dies has failed, and run, ls and call say why', async () => {
  const running = await starting('dies')
  process.kill(Number(/pid (\d+)/.exec(running.stdout)[1]), 'SIGKILL')
  assert.equal((await shown('dies', ({ state }) => state === 'failed')).cause, 'it exited')
  assert.match((await running.ended).stderr, /sh was killed by SIGKILL/)
  const desk = await newDesk()
  assert.match((await desk.call(['ls', 'dies'])).stdout, /^dies +down .* it exited/m)
  assert.match((await desk.call(['call', 'dies', '/'])).stderr, /It has failed \(it exited\)\. The call was not sent/)
})

test('one that is stopped is stopped', async () => {
  ;(await starting('stops')).kill('SIGTERM')
  await shown('stops', ({ state }) => state === 'stopped')
})
