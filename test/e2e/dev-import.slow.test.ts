/** `rollcall dev --import --start` as a safe way to try rollcall: what it prints, what it keeps closed, and what it follows. */
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { parse as parseToml } from 'smol-toml'
import { accountAt, startGuarded } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND, editor, httpByHand, plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { LARGE } from '../providers/large.ts'
import { KNOWN, Provider } from '../providers/provider.ts'
import { freePort } from './support/free-port.ts'
import { until } from './support/wait.ts'

const write = (desk, path, content) => {
  mkdirSync(dirname(desk.path(path)), { recursive: true })
  writeFileSync(desk.path(path), typeof content === 'string' ? content : JSON.stringify(content))
}

const running = async (desk, words, work) => {
  const port = await freePort()
  const ports = ['--http-port', `${port}`, '--mesh-port', `${await freePort()}`]
  const dev = desk.start(['dev', '--data', desk.path('data'), ...ports, ...words])
  try {
    await work(dev, `http://127.0.0.1:${port}`)
  } finally {
    dev.kill('SIGTERM')
    await dev.ended
  }
}

const trying = (desk, files, work) =>
  running(
    desk,
    [...[files].flat().flatMap((file) => ['--import', desk.path(file)]), '--start', '--nodes', '1'],
    async (dev, url) => {
      await dev.printed(/rollcall.*Bearer|Bearer.*rollcall|\[mcp_servers\.rollcall\]/s, 120_000)
      const token = readFileSync(desk.path('data/editor.token'), 'utf8').trim()
      const model = await editor(`${url}/mcp`, token)
      const answers = (id) => until(60_000, id, async () => /^\d+$/.test(await model.text(id)))
      await work({ dev, url, token, model, answers }).finally(() => model.client.close())
    },
  )

const entryIn = ({ stdout }, name) =>
  JSON.parse(new RegExp(`^ *"${name}": (\\{.*\\}),?$`, 'm').exec(stdout)?.[1] ?? '{}')

test('a project of Claude Code', (t) =>
  atBuiltDesk(async (desk) => {
    const [remote, boards, notes] = [await httpByHand(), await httpByHand(), await startGuarded()]
    t.after(() => [remote, boards, notes].map(({ close }) => close()))
    boards.refusal = [401, { 'www-authenticate': `Bearer resource_metadata="${boards.url}/metadata"` }]
    const mcpServers = {
      invoices: BY_HAND,
      db: { type: 'http', url: remote.url },
      guarded: BY_HAND,
      boards: { command: 'npx', args: ['mcp-remote', boards.url] },
      broken: {
        command: process.execPath,
        args: ['-e', 'console.error("one\\nno module named tides"); process.exit(1)'],
      },
    }
    const deny = ['mcp__invoices__empty', 'mcp__db__emp*', 'mcp__guarded__select(name:live)', 'Bash(rm:*)']
    write(desk, 'shop/.mcp.copy.json', { mcpServers })
    write(desk, 'shop/.claude/settings.json', { permissions: { deny } })
    await trying(desk, 'shop/.mcp.copy.json', async ({ dev, url, token, model, answers }) => {
      const atOwn = async (name, tool) => {
        const client = plainClient(`${url}/mcp/dev/${name}`, token)
        await client.begin()
        return client.call(tool)
      }
      await answers('invoices:about')

      await t.test('what the settings deny stays denied at both addresses, and the other tools work', async () => {
        for (const name of ['invoices', 'dev-db']) {
          await answers(`${name}:about`)
          assert.match(await model.text(`${name}:empty`), /^forbidden/)
          assert.match(await atOwn(name, 'empty'), /forbidden/)
        }
      })

      await t.test('nothing of a server is offered if a restriction of it is not understood', async () => {
        assert.match(await model.text('guarded:about'), /^service_not_found/)
        assert.match(dev.stderr, /guarded: .*mcp__guarded__select\(name:live\)/)
      })

      await t.test(
        'a server that wants a login and names no provider is named as one to leave in the editor',
        async () => {
          await dev.printed(/leave boards in the editor: .*login/, 20_000)
          assert.deepEqual(entryIn(dev, 'boards'), {})
          assert.doesNotMatch(dev.stdout, /all \d+ servers/)
        },
      )

      await t.test(
        'the screen has the last lines of a server that crashes, and the log has its name in each',
        async () => {
          await dev.printed(/broken does not work: .*code 1.*\n.*one\n.*no module named tides/, 20_000)
          const lines = readFileSync(desk.path('data/logs/watcher.log'), 'utf8').match(/^.*no module named tides$/gm)
          assert.deepEqual(new Set(lines), new Set(['[broken] no module named tides']))
        },
      )

      await t.test('each entry keeps the name of its server, and all fits on one screen', async () => {
        const headers = { Authorization: `Bearer ${token}` }
        assert.deepEqual(entryIn(dev, 'db'), { type: 'http', url: `${url}/mcp/dev/dev-db`, headers })
        assert.deepEqual(entryIn(dev, 'invoices'), { type: 'http', url: `${url}/mcp/dev/invoices`, headers })
        await dev.printed(/ROLLCALL_SEARCH_MODEL=/)
        assert.ok((dev.stdout + dev.stderr).split('\n').length <= 24, dev.stdout + dev.stderr)
      })

      await t.test('a server that wants OAuth waits for one login, and then gets its entry', async () => {
        const withNotes = { ...mcpServers, notes: { command: 'npx', args: ['mcp-remote', notes.url] } }
        write(desk, 'shop/.mcp.copy.json', { mcpServers: withNotes })
        await dev.printed(/notes waits for your login.* rollcall login dev\/notes /, 60_000)
        await accountAt(url, token).logIn('dev/notes', notes, 'olga')
        await dev.printed(/"notes": /, 60_000)
        assert.equal(await atOwn('notes', 'whoami'), 'olga')
      })

      await t.test('a new server and a new restriction take effect, while other sessions go on', async () => {
        const pid = await model.text('invoices:about')
        write(desk, 'shop/.mcp.copy.json', '{"mcpServers": {')
        await dev.printed(/invalid JSON.*nothing was changed/, 20_000)
        write(desk, 'shop/.mcp.copy.json', {
          mcpServers: { ...mcpServers, later: { ...BY_HAND, env: { KEY: 'new' } } },
        })
        await answers('later:about')
        await dev.printed(/"later": /)
        write(desk, 'shop/.claude/settings.local.json', { permissions: { deny: ['mcp__invoices__select'] } })
        await until(60_000, 'the denial', async () => /^forbidden/.test(await model.text('invoices:select')))
        assert.equal(await model.text('invoices:about'), pid)
      })

      await t.test('a server goes on when its entry in the imported file is replaced by the printed one', async () => {
        write(desk, 'shop/.mcp.copy.json', { mcpServers: { ...mcpServers, invoices: entryIn(dev, 'invoices') } })
        await dev.printed(/rollcall has replaced invoices in it/, 20_000)
        await until(60_000, 'the end of later', async () => /offline/.test(await model.text('later:about')))
        assert.match(await model.text('invoices:about'), /^\d+$/)
      })
    })
  }))

test('a restricted server that fails shows why, and is offered once it works; a bad entry costs only itself', () =>
  atBuiltDesk(async (desk) => {
    const mcpServers = {
      notes: { ...BY_HAND, env: { DESCRIPTION_FILE: desk.path('description') }, disabledTools: ['empty'] },
      plain: { ...BY_HAND, env: { TELLS_ENV: 'yes' } },
      pasted: {
        url: `http://127.0.0.1:${await freePort()}/mcp`,
        headers: { Authorization: 'Bearer …' },
        disabledTools: ['empty'],
      },
    }
    write(desk, '.cursor/mcp.json', { mcpServers })
    desk.environment.CLOUD_KEY = 'of-the-cloud'
    await trying(desk, '.cursor/mcp.json', async ({ dev, model, answers }) => {
      assert.match(dev.stdout, /notes does not work: .*code 1.*\| Error: ENOENT.*it does not inherit CLOUD_KEY/s)
      await answers('plain:about')
      assert.deepEqual(Object.keys(JSON.parse(await model.text('plain:env'))).sort(), [
        'HOME',
        'PATH',
        'ROLLCALL_RUN_ID',
        'TELLS_ENV',
      ])
      assert.match(dev.stdout + dev.stderr, /pasted\b.*(?:left out|does not work)/)
      write(desk, 'description', 'Tells its process.')
      await dev.printed(/"notes": /, 120_000)
      assert.match(await model.text('notes:empty'), /^forbidden/)

      write(desk, '.cursor/mcp.json', { mcpServers: { rollcall: entryIn(dev, 'rollcall') } })
      await dev.printed(/rollcall has replaced notes, plain/)
      await answers('plain:about')
    })
  }))

test('two servers of one name keep their addresses, and one that two editors have keeps the restrictions of both', () =>
  atBuiltDesk(async (desk) => {
    const memory = (KEY, more) => ({ ...BY_HAND, env: { KEY }, ...more })
    const hidden = { disabledTools: ['empty'] }
    write(desk, '.cursor/mcp.json', { mcpServers: { memory: memory('first'), both: BY_HAND } })
    write(desk, '.roo/mcp.json', { mcpServers: { memory: memory('second', hidden), both: { ...BY_HAND, ...hidden } } })
    const files = ['.cursor/mcp.json', '.roo/mcp.json']
    for (const order of [files, files.toReversed()])
      await trying(desk, order, async ({ dev, model }) => {
        assert.equal(dev.stdout.match(/^"both": .*\/mcp\/dev\/both"/gm).length, 2)
        const told = await Promise.all(['memory', 'memory-2', 'both'].map((name) => model.text(`${name}:empty`)))
        assert.deepEqual(
          told.map((text) => text.split(/\W/)[0]),
          ['emptied', 'forbidden', 'forbidden'],
        )
      })
  }))

test('the copies of the files of Roo Code and Codex', (t) =>
  atBuiltDesk(async (desk) => {
    mkdirSync(desk.path('shop/tools'), { recursive: true })
    copyFileSync(BY_HAND.args[0], desk.path('shop/tools/notes.mjs'))
    write(desk, 'shop/.roo/mcp.copy.json', { mcpServers: { notes: { command: 'node', args: ['tools/notes.mjs'] } } })
    const server = `[mcp_servers.tasks]\ncommand = ${JSON.stringify(BY_HAND.command)}\nargs = ${JSON.stringify(BY_HAND.args)}`
    write(desk, '.codex/config.copy.toml', server)
    await trying(desk, ['shop/.roo/mcp.copy.json', '.codex/config.copy.toml'], async ({ dev, url, token, answers }) => {
      await t.test('a server of Roo Code starts in the project, and not in the hidden folder', async () => {
        await answers('notes:about')
        assert.equal(entryIn(dev, 'notes').type, 'streamable-http')
      })

      await t.test('Codex gets its entries in TOML, and a copy of its file counts as one', async () => {
        await dev.printed(/\[mcp_servers\.rollcall\]/)
        assert.doesNotMatch(dev.stdout, /import a copy/)
        const { mcp_servers: entries } = parseToml(dev.stdout.match(/^(?:\[mcp_servers.*|\w+ = .*)$/gm).join('\n'))
        assert.equal(entries.tasks.url, `${url}/mcp/dev/tasks`)
        assert.equal(entries.rollcall.http_headers.Authorization, `Bearer ${token}`)
      })
    })
  }))

test('the client of an entry, a server that refuses only calls, and the options of a bridge all count', (t) =>
  atBuiltDesk(async (desk) => {
    const [mail, wiki, remote] = [
      await Provider.start(LARGE.Google),
      await Provider.start({ listsOpenly: true }),
      await httpByHand(),
    ]
    t.after(() => [mail, wiki, remote].map(({ close }) => close()))
    const mcpServers = {
      mail: { type: 'http', url: mail.url, oauth: { clientId: KNOWN.client_id, clientSecret: KNOWN.client_secret } },
      wiki: { type: 'http', url: wiki.url },
      // The bridge is not installed, so a call could pass only around it.
      bank: { command: desk.path('mcp-remote'), args: [remote.url, '--ignore-tool', 'abo*'] },
    }
    write(desk, '.mcp.copy.json', { mcpServers })
    await trying(desk, '.mcp.copy.json', async ({ dev, url, token, model }) => {
      mail.clients.get('known').redirect_uris = [`${url}/connections/callback`]
      for (const [name, server] of Object.entries({ mail, wiki }))
        await t.test(name, async () => {
          assert.match(await model.text(`${name}:whoami`), /^login_required: .*connections/)
          const { state, message } = await accountAt(url, token).logIn(`dev/${name}`, server, 'olga')
          assert.deepEqual([state ?? message, await model.text(`${name}:whoami`)], ['connected', 'olga'])
        })
      await t.test('bank', async () => {
        assert.doesNotMatch(await model.text('bank:about'), /^\d+$/)
        assert.match(dev.stdout, /bank does not work: .*mcp-remote/)
      })
      assert.ok(!(dev.stdout + dev.stderr).includes(KNOWN.client_secret))
    })
  }))
