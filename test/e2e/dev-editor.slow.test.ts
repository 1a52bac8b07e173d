/** The whole way from the file of an editor to a call, with one command. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { editor, httpWorkshop, isRunning } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { SMALL_SERVER } from '../../packages/calls/watcher/test/small-pool.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { freePort } from './support/free-port.ts'
import { until } from './support/wait.ts'

test('dev --import --start prints an entry that calls all servers, keeps it valid, and writes no secret', (t) =>
  atBuiltDesk(async (desk) => {
    const remote = await httpWorkshop({ hasSessions: false })
    t.after(remote.close)
    const [command, script] = SMALL_SERVER
    const servers = {
      files: {
        command,
        args: [script, 'hush'],
        env: { KEY: 'hush-0123456789', ASKED: `\${input:asked}` },
        disabledTools: ['erase'],
      },
      missing: { command: desk.path('not-installed') },
      broken: { command, args: ['-e', 'process.exit(3)'] },
      ledger: { url: remote.url, headers: { Authorization: 'Bearer hush' } },
    }
    mkdirSync(desk.path('.vscode'))
    const folder = process.cwd()
    process.chdir(desk.home)
    t.after(() => process.chdir(folder))
    const ports = ['--http-port', `${await freePort()}`, '--mesh-port', `${await freePort()}`]
    for (const isFirst of [true, false]) {
      const imported = desk.path(isFirst ? '.vscode/mcp.json' : '.vscode/mcp.copy.json')
      writeFileSync(imported, JSON.stringify({ servers }))
      const dev = desk.start([
        'dev',
        '--import',
        imported,
        '--start',
        '--nodes',
        '1',
        '--data',
        desk.path('.data/cluster'),
        ...ports,
      ])
      let pid = 0
      try {
        await dev.printed(/each start reads it/, 120_000)
        assert.equal(/import a copy/.test(dev.stdout), isFirst)
        assert.equal(/Keep the copy/.test(dev.stdout), !isFirst)
        servers.all ??= JSON.parse(/"rollcall": (.*)/.exec(dev.stdout)[1])
        assert.equal(/all: left out, because it is rollcall itself/.test(dev.stderr), !isFirst)
        assert.deepEqual(dev.stderr.match(/\w+: starts without \w+/g), ['files: starts without ASKED'])
        const ofPage = await fetch(new URL('/v1/tools', servers.all.url), {
          headers: { origin: 'https://page.invalid' },
        })
        assert.equal(ofPage.status, 403)
        assert.match(dev.stdout, /^2 of 4 servers work/m)
        const { call, text, use, client } = await editor(servers.all.url, servers.all.headers.Authorization.slice(7))
        await until(60_000, 'the remote server', async () => (await text('dev/ledger:echo', { text: 'hi' })) === 'hi')
        const { value } = await until(
          60_000,
          'the local one',
          async () => (await call('files:about')).structuredContent,
        )
        pid = value.pid
        assert.deepEqual(value, { pid, args: ['hush'], key: '…', cwd: realpathSync(desk.home) })
        assert.match(await text('files:erase'), /does not offer/)
        assert.equal((await use('describe_tool', { id: 'files:about' })).structuredContent.tool.description, 'Uses …')
        await dev.printed(/broken does not work: node has exited with code 3.*watcher\.log/, 60_000)
        assert.match(await text('broken:any'), /is offline: node has exited with code 3/)
        await client.close()
        const found = await desk.call(['search', '--tools', 'echo', '--registry', new URL(servers.all.url).origin])
        assert.match(found.stdout, /^dev\/ledger:echo +callable/m)
        const at = ['--registry', new URL(servers.all.url).origin]
        assert.match((await desk.call(['info', 'files', ...at])).stdout, /^dev\/files +healthy, 1 of 1 healthy/)
        assert.equal(JSON.parse((await desk.call(['info', 'files', '--json', ...at])).stdout).status, 'active')
        for (const team of ['', 'dev/']) {
          const { stderr } = await desk.call(['call', `${team}fiels:about`, ...at])
          assert.match(stderr, new RegExp(`entity_not_found: .* did you mean "${team}files:about"\\?`))
        }
        assert.match((await desk.call(['call', 'fiels:one:two', ...at])).stderr, /did you mean "files:one:two"\?/)
        assert.match((await desk.call(['call', 'files', 'about', ...at])).stdout, /"pid"/)
        const refused = await desk.call(['call', 'files', 'about', ...at], { HOME: desk.path('another-user') })
        assert.match(refused.stderr, /needs one\. .*Send a valid token/)
        await dev.printed(/missing does not work: .*no such program.*watcher\.log/, 60_000)
        if (isFirst) {
          writeFileSync(imported, JSON.stringify({ servers: { ...servers, missing: undefined, all: undefined } }))
          const listed = async () => (await fetch(`${at[1]}/v1/services/dev/missing`)).status
          await until(60_000, 'the end of a server that has left the file', async () => (await listed()) === 404)
        }
      } finally {
        // The node is paused, as for a try of the failure detection.
        const node = /node-1 .*\(pid (\d+)\)/.exec(dev.stdout)
        if (!isFirst && node) process.kill(Number(node[1]), 'SIGSTOP')
        dev.kill(isFirst ? 'SIGTERM' : 'SIGKILL')
        await dev.ended
      }
      if (!isFirst) {
        const pids = [pid, ...[...dev.stdout.matchAll(/\(pid (\d+)\)/g)].map(([, one]) => Number(one))]
        t.after(() => pids.filter(isRunning).map((one) => process.kill(one, 'SIGKILL')))
        assert.equal(pids.length, 3)
        assert.match(dev.stdout, /node-1 .*\(pid \d+\)/)
        await until(60_000, 'the end of the server, the node and the watcher', async () => !pids.some(isRunning))
      }
      assert.equal(isRunning(pid), false)
      for (const file of readdirSync(desk.path('.data/cluster'), { recursive: true, withFileTypes: true }))
        if (file.isFile()) assert.ok(!readFileSync(join(file.parentPath, file.name)).includes('hush'), file.name)
    }
    assert.deepEqual([...remote.logins], ['Bearer hush'])
    writeFileSync(desk.path('.vscode/mcp.json'), JSON.stringify({ servers: { all: servers.all } }))
    const original = await desk.call(['dev', '--import', '.vscode/mcp.json', '--start', ...ports])
    assert.match(original.stderr, /found no service .* did you mean \.vscode\/mcp\.copy\.json\?/)
  }))
