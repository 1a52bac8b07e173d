/**
 * Each earlier way to connect Claude Code or Codex is followed by `rollcall connect --write`. The editor then calls a tool. Or the
 * command fails, the editor indeed calls none, and it does once the advice is followed. No editor has the token of an old entry.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { accountAt } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from '../calls/stage.ts'
import { HOSTS, runEditor, write } from './hosts.ts'
import { LOAD } from './outages.ts'

const CODEX_FILE = '.codex/config.toml'
const added =
  (...scope) =>
  ({ shell, url, project }) =>
    shell(['claude', 'mcp', 'add', ...scope, '--transport', 'http', 'rollcall', url], project)
const written =
  (...words) =>
  ({ connect }) =>
    connect([...words, '--write'])
const trusted = (project) => `[projects.${JSON.stringify(project)}]\ntrust_level = "trusted"\n`
const codexWith =
  (members) =>
  ({ home, url }) =>
    write(join(home, CODEX_FILE), `[mcp_servers.rollcall]\nurl = "${url}"\n${members}\n`)

/** An editor remembers a project in which the person has started it. */
const inClaudeProject = async ({ home, project, printed }) => {
  write(join(home, '.claude.json'), { projects: { [project]: { hasTrustDialogAccepted: true } } })
  write(join(project, '.mcp.json'), await printed())
}
const inCodexProject = async ({ home, project, printed }) => {
  write(join(home, CODEX_FILE), trusted(project))
  write(join(project, CODEX_FILE), await printed())
}
const inCodexHome = async ({ home, printed }) => write(join(home, CODEX_FILE), await printed())

/** The editor, the way, and the service if it has its own entry. */
const WAYS = [
  ['claude-code', 'claude mcp add', added()],
  ['claude-code', 'claude mcp add --scope user', added('--scope', 'user')],
  ['claude-code', "the printed entry in a project's file", inClaudeProject],
  ['claude-code', "the printed entry of a service in a project's file", inClaudeProject, 'invoices'],
  ['claude-code', '--write with a selection', written('--tools', 'bench/invoices')],
  ['codex', 'the printed entry', inCodexHome],
  ['codex', 'the printed entry of a service', inCodexHome, 'invoices'],
  ['codex', "the printed entry in a project's file", inCodexProject],
  ['codex', 'an entry with a login', codexWith('oauth = { client_id = "editors" }\noauth_resource = "rollcall"')],
  ['codex', 'an entry with a token', codexWith('bearer_token = "old"\nhttp_headers_helper = "/bin/true"')],
  ['codex', '--write', written()],
]

export const afterEarlierWays = async ({ check, model, PATH, say }) =>
  onStage(1, [], async ({ desk, urls, env, watch }) => {
    watch('watcher', [{ name: 'invoices', ...BY_HAND }])
    await until(60_000, 'the service', async () =>
      /^\d+$/.test(await accountAt(urls[0], env.ROLLCALL_TOKEN).call('invoices:about')),
    )
    for (const [at, [editor, way, arrange, service]] of WAYS.entries())
      await check(`${editor} calls a tool after ${way} and connect --write`, async () => {
        const home = desk.path(`home-${at}`)
        const project = desk.path(`project-${at}`)
        for (const path of [home, project]) mkdirSync(path)
        const quiet = HOSTS[editor].prepare(home, project, model.url).env
        const shell = ([program, ...words], cwd) =>
          promisify(execFile)(program, words, { cwd, env: { ...quiet, PATH, HOME: home } })
        const connect = (words) =>
          desk.run(['connect', editor, ...(service ? [service] : []), ...words], { ...env, HOME: home })
        const printed = async () => (await connect([])).stdout
        const values = { name: 'staging-7' }
        const script = service
          ? [...(editor === 'claude-code' ? [LOAD] : []), [service, 'select', values]]
          : [['rollcall', 'call_tool', { id: 'bench/invoices:select', arguments: values }]]
        const play = async () => {
          const { results, output } = await runEditor({ editor, home, project, model, script, variables: { PATH } })
          return results[script.length - 1] ?? output
        }
        await arrange({ home, project, url: `${urls[0]}/mcp`, shell, connect, printed })
        const { code, stderr } = await connect(['--write', '--json'])
        if (code !== 0) {
          const { message, details } = JSON.parse(stderr)
          say(`${editor}, ${way}: ${message}`)
          assert.doesNotMatch(await play(), /staging-7/)
          for (const { file, remedy } of details.obstacles) {
            const [, line, folder] = /^run `(.*)` in (.*)$/.exec(remedy) ?? []
            if (line === undefined) rmSync(file)
            else await shell(line.split(' '), folder)
          }
          assert.equal((await desk.run(['doctor', '--editor', editor], { HOME: home })).code, 0)
        }
        assert.match(await play(), /staging-7/)
      })
    return []
  })
