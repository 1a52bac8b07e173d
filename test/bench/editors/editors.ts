/**
 * Runs Claude Code, Gemini CLI, Codex and OpenCode with what `rollcall connect` prints or writes, against a scripted model, and the bridge of
 * Claude Desktop with the official client. They are foreign programs: ROLLCALL_EDITORS names the folder with their commands, with
 * `mcp-remote`, and with a `node` that is new enough for them. They must not reach the internet, so run this in a network
 * namespace of its own:
 *
 *   unshare --net sh -c 'ip link set lo up && npm run bench -- editors'
 */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { BY_HAND } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../../packages/command/cli/test/command.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { afterEarlierWays } from './earlier.ts'
import { HOSTS, runEditor, write } from './hosts.ts'
import { scriptedModel } from './model.ts'
import { LOAD, throughOutages } from './outages.ts'
import { withSelection } from './selection.ts'

export const editors = async ({ say }) => {
  const { ROLLCALL_EDITORS: folder } = process.env
  if (!folder) throw new Error('set ROLLCALL_EDITORS')
  if (
    Object.values(networkInterfaces())
      .flat()
      .some(({ internal }) => !internal)
  )
    throw new Error('this machine has a way out; run the editors in a network namespace, as editors.ts shows')
  const model = await scriptedModel()
  const figures = []
  const check = async (what, work) => {
    const error = await work().then(
      () => undefined,
      (thrown) => thrown,
    )
    if (error) say(`${what}: ${error.message}`)
    figures.push({ what, value: Number(!error), unit: 'passed', goal: { is: 'at least', value: 1 } })
  }
  await throughOutages({ check, model, PATH: `${folder}:${process.env.PATH}` })
  await withSelection({ check, model, PATH: `${folder}:${process.env.PATH}` })
  await afterEarlierWays({ check, model, say, PATH: `${folder}:${process.env.PATH}` })
  await atBuiltDesk(async (desk) => {
    const shop = desk.path('shop')
    write(join(shop, '.mcp.copy.json'), { mcpServers: { invoices: BY_HAND } })
    write(join(shop, '.claude/settings.json'), { permissions: { deny: ['mcp__invoices__empty'] } })
    const [port, meshPort] = [await freePort(), await freePort()]
    const words = `--start --nodes 1 --data ${desk.path('data')} --http-port ${port} --mesh-port ${meshPort}`
    const dev = desk.start(['dev', '--import', join(shop, '.mcp.copy.json'), ...words.split(' ')])
    await dev.printed(/"rollcall": /, 120_000)
    const token = readFileSync(desk.path('data/editor.token'), 'utf8').trim()
    const variables = { PATH: `${folder}:${process.env.PATH}`, ROLLCALL_TOKEN: token }
    const connect = async (...names) =>
      (await desk.run(['connect', ...names, '--registry', `http://127.0.0.1:${port}`], variables)).stdout
    let runs = 0
    const play = async (editor, entry, script, project = desk.path(`project-${runs}`)) => {
      const home = desk.path(`home-${runs++}`)
      for (const path of [home, project]) mkdirSync(path, { recursive: true })
      write(HOSTS[editor].file(home, project), entry)
      return runEditor({ editor, home, project, model, script, variables })
    }
    const selects = ['select', { name: 'staging-7' }]
    for (const editor of Object.keys(HOSTS)) {
      await check(`${editor} finds and calls a tool at /mcp`, async () => {
        const script = [
          ['rollcall', 'find_tools'],
          ['rollcall', 'call_tool', { id: 'dev/invoices:select', arguments: selects[1] }],
        ]
        const { results, output, requests } = await play(editor, await connect(editor), script)
        assert.match(results[0] ?? output, /dev\/invoices.{5,9}about/)
        assert.match(results[1] ?? output, /staging-7/)
        say(
          `${editor} ${requests[0].includes('dev/invoices: about') ? 'gives' : 'does not give'} the instructions to its model`,
        )
      })
      await check(`${editor} calls a tool at the own address`, async () => {
        const script = [...(editor === 'claude-code' ? [LOAD] : []), ['invoices', ...selects]]
        const { results, output } = await play(editor, await connect(editor, 'invoices'), script)
        assert.match(results[script.length - 1] ?? output, /staging-7/)
      })
    }
    await check('what Claude Code denies stays denied with the entries of dev --import', async () => {
      const entries = dev.stdout.match(/^"(?:invoices|rollcall)": .*$/gm).join()
      const script = [
        ['rollcall', 'call_tool', { id: 'dev/invoices:empty' }],
        LOAD,
        ['invoices', ...selects],
        ['invoices', 'empty'],
      ]
      const { results, unknown, output } = await play('claude-code', `{"mcpServers":{${entries}}}`, script, shop)
      assert.match(results[0] ?? output, /forbidden/)
      assert.match(results[2] ?? output, /staging-7/)
      assert.deepEqual(unknown, [['invoices', 'empty']])
    })
    await check('the bridge of Claude Desktop calls a tool', async () => {
      const { args, env } = JSON.parse(await connect('claude-desktop', 'invoices')).mcpServers.invoices
      // Without a network, npx cannot fetch the bridge.
      const [, command, ...rest] = args
      const client = new Client({ name: 'desktop', version: '1' })
      await client.connect(
        new StdioClientTransport({
          command,
          args: rest,
          env: { ...env, PATH: variables.PATH, HOME: desk.home },
          stderr: 'ignore',
        }),
      )
      const result = await client.callTool({ name: selects[0], arguments: selects[1] }).finally(() => client.close())
      assert.equal(result.content[0].text, 'staging-7')
    })
    dev.kill('SIGTERM')
    await dev.ended
  }).finally(model.close)
  return figures
}
