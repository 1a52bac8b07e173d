/** After `rollcall login` and `rollcall connect --write`, each editor goes on through an expired token, a killed node and a new watcher. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { accountAt } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { AUDIENCE, MockIssuer } from '../../../packages/command/connection/test/mock-issuer.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from '../calls/stage.ts'
import { HOSTS, runEditor } from './hosts.ts'

/** Claude Code gives its model the definition of a tool only when that asks for it. */
export const LOAD = ['', 'ToolSearch', { query: 'select:mcp__invoices__select,mcp__invoices__empty' }]

export const throughOutages = async ({ check, model, PATH }) => {
  const issuer = Object.assign(await MockIssuer.start(), { tokenSeconds: 5 })
  const settings = [
    'access.dashboard_client_id=rollcall',
    `access.issuers=${JSON.stringify([{ issuer: issuer.url, audiences: [AUDIENCE] }])}`,
    `access.grants=${JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['search', 'call'] }])}`,
  ]
  await onStage(2, settings, async ({ cluster, desk, urls, env, watch }) => {
    const watcher = watch('watcher', [{ name: 'invoices', ...BY_HAND }])
    const isCallable = (url) =>
      until(60_000, 'the service', async () =>
        /^\d+$/.test(await accountAt(url, env.ROLLCALL_TOKEN).call('invoices:about')),
      )
    const expiry = () => {
      const endMs = Date.now() + 1_000 * issuer.tokenSeconds
      return until(60_000, 'the end of the token', async () => Date.now() > endMs)
    }
    const deadNode = async () => {
      await cluster.node(0).kill()
      await isCallable(urls[1])
    }
    const newWatcher = async () => {
      await watcher.kill('SIGTERM')
      watcher.start()
      await isCallable(urls[1])
    }
    for (const editor of Object.keys(HOSTS))
      await check(`${editor} logs in once, and goes on through outages at both addresses`, async () => {
        const [home, project] = [desk.path(`home-${editor}`), desk.path(`project-${editor}`)]
        for (const path of [home, project]) mkdirSync(path)
        await Promise.all(urls.map(isCallable))
        const beforeStart = async () => {
          const login = desk.start(['login', ...urls.flatMap((url) => ['--registry', url])], {
            HOME: home,
            BROWSER: 'true',
          })
          await login.printed(/^ {2}http\S+\n/m)
          await fetch(/^ {2}(http\S+)\n/m.exec(login.stderr)[1])
          await login.ended
          for (const services of [[], ['invoices']]) {
            const { code, stderr } = await desk.run(['connect', editor, ...services, '--write'], { HOME: home })
            assert.equal(code, 0, stderr)
          }
        }
        const both = (name, values, before = undefined) => [
          ['rollcall', 'call_tool', { id: `bench/invoices:${name}`, arguments: values }, before],
          ['invoices', name, values],
        ]
        const steps = [
          [both('select', { name: 'staging' }), /staging/],
          [both('empty', {}, expiry), /emptied staging/],
          [both('empty', {}, deadNode), /emptied staging/],
          [both('empty', {}, newWatcher), /session_ended/],
          [both('empty', {}), /emptied live/],
        ]
        const first = editor === 'claude-code' ? [LOAD] : []
        const script = [...first, ...steps.flatMap(([calls]) => calls)]
        const { results, output } = await runEditor({
          editor,
          home,
          project,
          model,
          script,
          variables: { PATH },
          beforeStart,
        })
        await cluster.node(0).kill()
        await (await cluster.node(0).start()).ready()
        for (const [at, expected] of steps.flatMap(([, pattern]) => [pattern, pattern]).entries())
          assert.match(results[first.length + at] ?? output, expected)
      })
    return []
  }).finally(issuer.close)
}
