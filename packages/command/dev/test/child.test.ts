import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readFileSync, symlinkSync } from 'node:fs'
import { test } from 'node:test'
import { until } from '../../../../test/e2e/support/wait.ts'
import { isRunning } from '../../../calls/calls/test/nodes/support/servers.ts'
import { atDesk } from '../../cli/test/command.ts'
import { Child } from '../src/child.ts'

const HANGS = `process.on('SIGTERM', () => {}); console.log(process.pid); setInterval(() => {}, 1000)`

test('a child of dev that ignores SIGTERM is killed after dev was', (t) =>
  atDesk(async (desk) => {
    const logFile = desk.path('child.log')
    const init = { name: 'child', args: ['-e', HANGS], env: {}, logFile }
    const script = `import { Child } from ${JSON.stringify(new URL('../src/child.ts', import.meta.url))}
      new Child(${JSON.stringify(init)})
      console.log('started')`
    // The guard then counts its seconds at once.
    symlinkSync('/usr/bin/true', desk.path('sleep'))
    const dev = spawn(process.execPath, ['--input-type=module', '-e', script], {
      env: { ...process.env, PATH: desk.path('') },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => dev.kill('SIGKILL'))
    await new Promise((resolve) => dev.stdout.once('data', resolve))
    const { value: pid } = await until(30_000, 'the child', async () => Number(readFileSync(logFile, 'utf8')) || false)
    t.after(() => isRunning(pid) && process.kill(pid, 'SIGKILL'))
    assert.equal(isRunning(pid), true)
    dev.kill('SIGKILL')
    await until(30_000, 'the end of the child', async () => !isRunning(pid))
  }))

test('a child of dev cleans up without a signal, which Windows lacks', () =>
  atDesk(async (desk) => {
    const script = `import { stopWithDev } from ${JSON.stringify(new URL('../../terminal/src/signals.ts', import.meta.url))}
      const alive = setInterval(() => {}, 1000)
      process.on('SIGTERM', () => { console.log('connected:', process.connected); clearInterval(alive) })
      stopWithDev()
      console.log('ready')`
    const args = ['--input-type=module', '-e', script]
    const logFile = desk.path('child.log')
    const child = new Child({ name: 'child', args, env: {}, logFile, onUnexpectedExit: () => undefined })
    await until(30_000, 'the child', async () => child.tail().includes('ready'))
    assert.equal(await child.stop(30_000), false)
    assert.deepEqual([child.ended, child.tail()], ['exit code 0', ['ready', 'connected: false']])
  }))
