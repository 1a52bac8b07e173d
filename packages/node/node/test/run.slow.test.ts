import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { dirname } from 'node:path'
import { after, describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { NodeOptions } from '@rollcall/node'
import { withOpenAccess } from '@rollcall/testkit'
import { newFolder, optionsIn, readJson, removeFolders, until } from './node-kit.ts'

const children: ChildProcess[] = []
after(() => {
  for (const child of children) child.kill('SIGKILL')
  removeFolders()
})

/** Starts a node as a child process and collects its output. */
const run = (options: NodeOptions, environment: NodeJS.ProcessEnv = {}) => {
  const entry = fileURLToPath(new URL('./child-run.ts', import.meta.url))
  const flags = ['--conditions=@rollcall/source']
  const child = spawn(process.execPath, [...flags, entry, JSON.stringify(options)], {
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  children.push(child)
  const written = { out: '', err: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => (written.out += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (written.err += text))
  const ended = once(child, 'close').then(([code, signal]: (number | string | null)[]) => ({ code, signal }))
  return { child, written, ended }
}

const started = (written: { out: string }): Promise<string> =>
  until('the line with its addresses', () => /node tested started: API (http:\S+), mesh \S+/.exec(written.out)?.[1])

describe('a node as a process', () => {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    test(`${signal} stops it cleanly with exit code 0`, async () => {
      const { child, written, ended } = run({ ...optionsIn(newFolder()), set: ['log.level=info'] })
      const url = await started(written)
      assert.equal((await fetch(`${url}/health`)).status, 200)
      child.kill(signal)
      assert.deepEqual(await ended, { code: 0, signal: null })
      assert.match(written.out, new RegExp(`"msg":"received ${signal}; stopping`))
      assert.equal(written.err, '')
    })
  }

  test('it gains and loses alert receivers with its settings file, and survives SIGHUP', async () => {
    const config = `${newFolder()}.toml`
    mkdirSync(dirname(config), { recursive: true })
    writeFileSync(config, '')
    const { child, written, ended } = run({
      ...optionsIn(newFolder()),
      config,
      set: withOpenAccess(['log.level=info']),
    })
    const url = await started(written)
    for (const [text, count] of [
      [`webhook_url = "${url}/hook"`, 1],
      ['', 0],
    ]) {
      writeFileSync(config, `[alerts]\n${text}`)
      if (count === 0) child.kill('SIGHUP')
      await until(
        `${count} receivers`,
        async () => (await readJson(`${url}/v1/alerts`)).receivers.length === count || undefined,
      )
    }
    child.kill('SIGTERM')
    assert.deepEqual(await ended, { code: 0, signal: null })
    assert.doesNotMatch(written.out, /need a restart/)
  })

  test('a second signal ends it immediately', async () => {
    const { child, written, ended } = run({ ...optionsIn(newFolder()), set: ['log.level=info'] })
    // A request whose body never comes holds the graceful stop up.
    const headers = { expect: '100-continue', 'content-length': '2' }
    const held = request(`${await started(written)}/v1/entities`, { method: 'POST', headers })
    await once(
      held.on('error', () => undefined),
      'continue',
    )
    child.kill('SIGTERM')
    await until('the start of the stop', () => /received SIGTERM; stopping/.exec(written.out)?.[0])
    child.kill('SIGINT')
    assert.deepEqual(await ended, { code: 130, signal: null })
  })

  test('an invalid configuration exits with 2 and prints every problem', async () => {
    const environment = { ROLLCALL_HEARTBEAT_INTERVAL_SECONDS: 'soon' }
    const { written, ended } = run({ ...optionsIn(newFolder(), 'node.mood=good'), http: 'x' }, environment)
    assert.deepEqual(await ended, { code: 2, signal: null })
    const lines = written.err.trim().split('\n')
    assert.equal(lines.length, 3)
    assert.match(lines[0] ?? '', /^unknown setting node\.mood \(flag --set\); did you mean node\.mode\?$/)
  })

  test('a failed start exits with 1 and prints one line', async () => {
    const { written, ended } = run(optionsIn('/dev/null/x'))
    assert.deepEqual(await ended, { code: 1, signal: null })
    assert.match(written.err, /^cannot use data directory \/dev\/null\/x: ENOTDIR[^\n]*\n$/)
  })
})
