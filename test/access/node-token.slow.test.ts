/** The token that a node saves for the commands on its machine. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { ask } from './ask.ts'

test('P12: commands use the token of a node from any folder, send it nowhere else, and hand it to no program', (t) =>
  atBuiltDesk(async (desk) => {
    const [port, file] = [await freePort(), desk.path('data/node-token.json')]
    const url = `http://127.0.0.1:${port}`
    const options = ['--http', `127.0.0.1:${port}`, '--mesh', `127.0.0.1:${await freePort()}`]
    const start = async () => {
      const node = desk.start(['node', 'start', '--data', desk.path('data'), ...options])
      await node.printed(/started: API/, 60_000)
      return { node, token: JSON.parse(readFileSync(file, 'utf8')).token }
    }
    const codeOf = async (words, variables) => (await desk.call([...words, '--registry', url], variables)).code
    const first = await start()
    assert.equal(statSync(file).mode & 0o777, 0o600)
    assert.equal(await codeOf(['status']), 0)
    assert.equal((await desk.call(['dashboard', '-q', '--registry', url])).stdout, `${url}/#token=${first.token}\n`)

    const elsewhere = { HOME: desk.path('another-user') }
    assert.equal(await codeOf(['ls'], elsewhere), 4)
    assert.equal(await codeOf(['ls'], { ...elsewhere, ROLLCALL_NODE_DATA_DIR: desk.path('data') }), 0)
    assert.equal(await codeOf(['ls', '--token', '']), 4, 'a script that has lost its token does not act as the machine')
    assert.equal(await codeOf(['node', 'drain', '--token', first.token]), 4)
    const byName = await desk.call(['ls', '--registry', `http://localhost:${port}`])
    assert.match(byName.stderr, new RegExp(`Name the node as ${url}`))

    const seen = []
    const other = createServer((request, response) => {
      seen.push(request.headers.authorization)
      response.writeHead(404).end()
    }).listen(0, '127.0.0.1')
    t.after(() => other.close())
    await once(other, 'listening')
    const otherUrl = `http://127.0.0.1:${other.address().port}`
    await desk.call(['ls', '--registry', otherUrl], { ROLLCALL_NODE_DATA_DIR: desk.path('data') })
    assert.deepEqual(new Set(seen), new Set([undefined]))

    const program = [process.execPath, '-e', 'console.log(JSON.stringify(process.env)); setInterval(() => {}, 1e3)']
    const run = desk.start(['run', '--registry', url, '--name', 'web', '--url', otherUrl, '--', ...program])
    await run.printed(/ROLLCALL_ENTITY_ID/)
    assert.ok(!run.stdout.includes(first.token))
    await until(30_000, 'the service', async () => (await codeOf(['info', 'web'])) === 0)

    const admin = (await desk.call(['token', 'mint', '-q', '--data', desk.path('data')])).stdout.trim()
    assert.equal(await codeOf(['backup', desk.path('online'), '--online', '--token', admin]), 0)
    first.node.kill('SIGKILL')
    await first.node.ended
    assert.equal((await desk.call(['backup', desk.path('offline'), '--data', desk.path('data')])).code, 0)
    for (const backup of ['online', 'offline']) assert.ok(!readFileSync(desk.path(backup)).includes(first.token))

    const second = await start()
    const statusWith = async (token) =>
      (await ask(`${url}/v1/search`, { headers: { authorization: `Bearer ${token}` } })).status
    assert.deepEqual([await statusWith(first.token), await statusWith(second.token)], [401, 200])
    assert.equal(run.hasEnded, false)
    run.kill('SIGTERM')
    await run.ended
    second.node.kill('SIGTERM')
    await second.node.ended
    assert.equal(existsSync(file), false)
  }))
