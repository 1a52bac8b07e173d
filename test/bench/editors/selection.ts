/** Claude Code gets five tools of three servers through the bridge, also while one server is dead and one hangs. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { threeServers } from '../../clients/support/three-servers.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from '../calls/stage.ts'
import { runEditor } from './hosts.ts'

const PREFIX = 'mcp__rollcall__'

export const withSelection = async ({ check, model, PATH }) => {
  const { services, selection, five, results, breakTwo, close } = await threeServers('bench')
  await onStage(2, [], async ({ desk, urls, env, watch, caller }) => {
    watch('watcher', services)
    const { text, client } = await caller(urls[0], env.ROLLCALL_TOKEN)
    for (const id of ['ledger:get_balance', 'desk:get_user', 'wiki:search'])
      await until(120_000, id, async () => (await text(id)).includes(' ran '))
    await client.close()
    /** Returns the results of the calls, after it has checked that the model was told of the five tools and no other. */
    const play = async (name, tools) => {
      const [home, project] = [desk.path(`home-${name}`), desk.path(`project-${name}`)]
      for (const path of [home, project]) mkdirSync(path)
      const words = ['connect', 'claude-code', '--tools', selection, '--write']
      const { code, stderr } = await desk.run(words, { ...env, HOME: home })
      assert.equal(code, 0, stderr)
      const load = ['', 'ToolSearch', { query: `select:${five.map((tool) => PREFIX + tool)}` }]
      const script = [load, ...tools.map((tool) => ['rollcall', tool])]
      const ran = await runEditor({ editor: 'claude-code', home, project, model, script, variables: { PATH } })
      const offered = new Set(ran.requests[0]?.match(/(?<=mcp__rollcall__)[\w-]+/g))
      assert.deepEqual([...offered].sort(), five, ran.output)
      assert.equal(ran.results.length, script.length, ran.output)
      return ran.results.slice(1)
    }
    await check('claude-code gets five tools of three servers through the bridge', async () => {
      for (const [at, result] of (await play('well', five)).entries()) assert.match(result, new RegExp(results[at]))
    })
    await check('claude-code starts with one server dead and one hanging, and runs the other tools', async () => {
      breakTwo()
      const [dead, ...others] = await play('broken', [five[0], five[2], five[3]])
      assert.match(dead, /agent_offline/)
      for (const [at, result] of others.entries()) assert.match(result, new RegExp(results[2 + at]))
    })
    return []
  }).finally(close)
}
