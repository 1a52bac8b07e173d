/** Steps 18 and 19 of the story, with the guard of the manual on the official Python SDK. */

import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { RollcallClient } from '@rollcall/client'
import { newPen, startAuthor } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { editor } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'

const GUARD = fileURLToPath(new URL('../../docs/examples/guard.py', import.meta.url))
const FIVE = ['author:report', 'ledger:get_balance', 'ledger:get_invoice', 'ledger:refund', 'mail:send'].map(
  (id) => `payments/${id}`,
)
const SIXTH = 'payments/ledger:delete_account'

test('18. with the key locked away, a team makes a token for five tools, which reaches no sixth, and a guard refuses one call by its arguments; 19. its long task outlasts all restarts', (t) =>
  atBuiltDesk(async (desk) => {
    const python = await pypiProgram('fastmcp')
    if ('missing' in python) return t.skip(python.missing)
    const cluster = await Cluster.start(2, ['access.read=token', 'registration.policy=token'])
    t.after(() => cluster.stop())
    const [first, second] = cluster.nodes
    const [ledger, mail] = [await startLedger(), await startLedger()]
    const pen = newPen()
    const author = await startAuthor(pen.next, 6)
    for (const { close } of [ledger, mail, author]) t.after(close)
    ledger.tools.push(toolOf('get_invoice', 'Returns an invoice.'), toolOf('refund', 'Refunds an amount.'))
    mail.tools = [toolOf('get_draft', 'Returns a draft.'), toolOf('send', 'Sends a draft.')]
    const run = (line, variables, node = first) =>
      desk.call(line.split(' '), { ROLLCALL_REGISTRY_URL: node.url, ...variables })
    const done = async (...how) => {
      const { code, stdout, stderr } = await run(...how)
      assert.equal(code, 0, stdout + stderr)
      return stdout.trim()
    }

    const safe = desk.path('cluster.key')
    writeFileSync(safe, readFileSync(cluster.keyFile), { mode: 0o600 })
    const withKey = { ROLLCALL_MESH_CLUSTER_KEY_FILE: safe }
    for (const team of ['payments', 'support', 'security']) await done(`team create ${team}`, withKey)
    const offer = async (team, services) => {
      writeFileSync(desk.path(`${team}.json`), JSON.stringify({ defaults: { callable: true }, services }))
      const variables = {
        ROLLCALL_TOKEN: await done(`team token ${team} -q`, withKey),
        ROLLCALL_REGISTRY_URL: first.url,
      }
      desk.start(
        ['run', '--start', '--file', desk.path(`${team}.json`), '--watcher', team, '--key', desk.path(`${team}.key`)],
        variables,
      )
      return variables
    }
    const payments = await offer('payments', [
      { name: 'ledger', url: ledger.url },
      { name: 'mail', url: mail.url },
    ])
    const startWatcher = () =>
      desk.start(['run', '--name', 'author', '--url', author.url, '--callable'], {
        ...payments,
        ROLLCALL_REGISTRY_URL: `${first.url},${second.url}`,
      })
    let watcher = startWatcher()
    await offer('security', [{ name: 'guard', command: python.program, args: [GUARD], shared: true }])
    for (const id of [...FIVE, 'security/guard:check'])
      await until(120_000, id, async () => (await run(`can ${id}`, payments, second)).code === 0)
    const { watchers } = await accountAt(first.url, payments.ROLLCALL_TOKEN).ask('GET', '/v1/watchers')
    const policy = `[teams.payments]\n[teams.security]\n[teams.support]\ncannot = ["security/guard:check"]
[services."payments/ledger"]\nguard = "security/guard:check"
[services."security/guard"]\nwatchers = ["${watchers.find(({ name }) => name === 'security').entity_id}"]\n`
    writeFileSync(desk.path('policy.toml'), policy)
    await done(`cluster apply ${desk.path('policy.toml')}`, withKey)
    const key = `--key ${desk.path('support.key')}`
    const parent = { ROLLCALL_TOKEN: await done(`team token support --scope search,call,mint ${key} -q`, withKey) }
    rmSync(safe)

    const selection = 'payments/ledger:get_*,payments/ledger:refund,payments/mail:send,payments/author'
    const token = await done(`team token support --tools ${selection} --note agent ${key} -q`, parent)
    const agent = { ROLLCALL_TOKEN: token }
    const { use, client } = await editor(`${second.url}/mcp`, token)
    t.after(() => client.close())
    const nameOf = (id) => id.replace(/\W/g, '_')
    assert.deepEqual(
      (await client.listTools()).tools.map(({ name }) => name),
      FIVE.map(nameOf),
    )
    const program = new RollcallClient({ registries: [first.url, second.url], token })
    assert.deepEqual((await program.findTools('', { limit: 20 })).map(({ id }) => id).sort(), FIVE)
    for (const id of FIVE) await done(`can ${id}`, agent, second)
    for (const id of FIVE.slice(1)) assert.equal((await use(nameOf(id), { amount: 20 })).content[0].text, 'done', id)
    pen.allow('Notes', 2)
    assert.match(JSON.stringify(await use(nameOf(FIVE[0]), { message: 'Notes' })), /Which year\?/)

    assert.equal((await use(nameOf(SIXTH))).isError, true)
    await assert.rejects(program.call(SIXTH), { ran: 'no' })
    assert.notEqual((await run(`call ${SIXTH}`, agent, second)).code, 0)
    assert.equal((await run(`can ${SIXTH}`, agent, second)).code, 1)
    await done(`can support ${SIXTH}`, parent, second)

    const large = await run(`call payments/ledger:refund -d {"amount":900}`, agent, second)
    assert.match(large.stderr, /a guard has refused the call: only payments may refund more than 500/)
    assert.deepEqual(
      ledger.ran.map(({ name }) => name),
      ['get_balance', 'get_invoice', 'refund'],
    )
    assert.match(
      await done('audit log --calls', payments),
      /agent.* called payments\/ledger:refund.*guard: \S+ refused after \d+ ms/,
    )

    const restart = (node, signal) => async () => {
      await node.kill(signal)
      await (await node.start()).ready()
    }
    const restartWatcher = (signal) => async () => {
      watcher.kill(signal)
      await watcher.ended
      watcher = startWatcher()
    }
    // One of these follows each chunk, and the question.
    const restarts = [
      ...[restart(first, 'SIGTERM'), restartWatcher('SIGKILL'), restart(second, 'SIGKILL')],
      ...[restartWatcher('SIGTERM'), restart(first, 'SIGKILL'), restart(second, 'SIGTERM')],
    ]
    const task = await program.startTask('payments/author', 'Report')
    let made = ''
    for await (const event of task.events()) {
      if (event.type === 'status') continue
      await restarts.shift()?.()
      if (event.type === 'question') assert.equal(await task.answer('2027'), true)
      if (event.type !== 'chunk') continue
      made += event.text
      if (!made.endsWith('2 ')) pen.allow('Report')
    }
    const whole = 'Report a1 a2 2027 b1 b2 '
    assert.deepEqual([(await task.result()).text, made, restarts], [whole, whole, []])
    assert.deepEqual([author.runsOf('Report').length, author.canceled], [2, []])
    assert.equal(await done(`call payments/author --task ${task.id}`, agent, second), whole.trim())
    assert.match(
      (await run(`call payments/author --task ${task.id}`, parent, second)).stderr,
      /task_lost: no task of yours/,
    )
  }))
