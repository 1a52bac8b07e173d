/** Step 18 of the story, with the guard of the manual on the official Python SDK. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { accountAt } from '../../packages/calls/test/nodes/support/guarded.ts'
import { startLedger, toolOf } from '../../packages/calls/test/nodes/support/ledger.ts'
import { editor } from '../../packages/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../packages/cli/test/command.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'

const GUARD = fileURLToPath(new URL('../../docs/examples/guard.py', import.meta.url))
const FIVE = ['ledger:get_balance', 'ledger:get_invoice', 'ledger:refund', 'mail:get_draft', 'mail:send'].map(
  (id) => `payments/${id}`,
)
const SIXTH = 'payments/ledger:delete_account'

test('18. with the key locked away, a team makes a token for five tools, which reaches no sixth, and a guard refuses one call by its arguments', (t) =>
  atBuiltDesk(async (desk) => {
    const python = await pypiProgram('fastmcp')
    if ('missing' in python) return t.skip(python.missing)
    const cluster = await Cluster.start(2, ['access.read=token', 'registration.policy=token'])
    t.after(() => cluster.stop())
    const [first, second] = cluster.nodes
    const [ledger, mail] = [await startLedger(), await startLedger()]
    for (const { close } of [ledger, mail]) t.after(close)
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

    const selection = 'payments/ledger:get_*,payments/ledger:refund,payments/mail'
    const token = await done(`team token support --tools ${selection} --note agent ${key} -q`, parent)
    const agent = { ROLLCALL_TOKEN: token }
    const { use, call, client } = await editor(`${second.url}/mcp`, token)
    t.after(() => client.close())
    const found = JSON.parse(
      (await use('find_tools', { query: 'returns refunds sends deletes', limit: 20 })).content[0].text,
    )
    assert.deepEqual(found.tools.map(({ id }) => id).sort(), FIVE)
    for (const id of FIVE) {
      assert.equal((await call(id, { amount: 20 })).content[0].text, 'done', id)
      await done(`can ${id}`, agent, second)
    }

    assert.equal((await call(SIXTH)).isError, true)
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
      /agent.* called payments\/ledger:refund.*guard: refused after \d+ ms/,
    )
  }))
