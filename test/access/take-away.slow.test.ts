/** Each command that takes access away, under each fault. What its exit code and its first line say is compared with the cluster. */
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createWriteStream, openSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { clusterTokenId as idOf } from '../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { AUDIENCE, MockIssuer } from '../../packages/command/connection/test/mock-issuer.ts'
import { CheckedOutput } from '../../packages/command/terminal/src/output/checked-output.ts'
import { Cluster, killWithThisProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { eventually, operatorOf, statusAt } from './policy-support.ts'
import { casesAt } from './take-away-cases.ts'

const skip = spawnSync('prlimit', ['--version']).status === 0 ? false : 'needs prlimit to limit the size of files'

const issuer = await MockIssuer.start()
after(issuer.close)
const SETTINGS = `[access]
read = "everyone"
[[access.issuers]]
issuer = "${issuer.url}"
audiences = ["${AUDIENCE}"]
[[access.grants]]
claims = { groups = "staff" }
scopes = ["admin"]
[registration]
policy = "open"
`
const cluster = await Cluster.start(3, ['limits.reads_per_address_per_minute=0'])
after(() => cluster.stop())
await cluster.connected()
const [first, ...others] = cluster.nodes
const folder = dirname(cluster.keyFile)
const { run, done, apply } = operatorOf(cluster.keyFile, () => first)
const CASES = await casesAt(cluster, issuer, SETTINGS)
const areConnected = () =>
  eventually('the other full nodes', async () => {
    const { nodes } = await (await fetch(`${first.url}/v1/cluster`)).json()
    return (
      nodes.filter(({ mode, connected, ready, state }) => mode === 'full' && connected && ready && state === 'alive')
        .length === 3
    )
  })

let round = 0
const prepare = async () => {
  round++
  const prepared = []
  // One after the other, because a policy compares all teams.
  for (const [title, make] of Object.entries(CASES))
    prepared.push({ title, ...(await make(`case-${round}-${prepared.length}`)) })
  return prepared
}

/** Reads from a failure what it claims to have changed. */
const claimOf = ({ code, stderr }) => {
  const lines = stderr.split('\n').filter((line) => line !== '' && !line.startsWith('rollcall: warning:'))
  if (code === 0) return 'done'
  const [, deeds] =
    /^rollcall: \w+: (.*?), but did not finish: .*\. \S/.exec(
      lines.find((line) => /^(?:rollcall|error):/.test(line)),
    ) ?? []
  assert.doesNotMatch(stderr, /^\s+at /m)
  // Printing a token changes nothing in the cluster.
  const changes = deeds?.replace(/^printed the new token \w+(?:, (?:and )?)?/, '') ?? ''
  if (changes === '') return 'nothing'
  return changes.startsWith('may have') ? 'maybe' : 'made'
}

/** Runs all cases at once under one fault, and passes each outcome to `check` once its claim has proven true. */
const underFault = async (t, withFault, check) => {
  const prepared = await prepare()
  const outcomes = await withFault((how = () => ({})) =>
    Promise.all(prepared.map((one) => run(one.line, { token: one.token, ...how() }))),
  )
  for (const [at, one] of prepared.entries())
    await t.test(one.title, async () => {
      const outcome = outcomes[at]
      const [claim, printed] = [claimOf(outcome), outcome.stdout + outcome.stderr]
      if (claim === 'nothing') assert.equal(await one.isMade(), false, printed)
      if (claim === 'made' || claim === 'done') await eventually(printed, one.isMade)
      if (claim === 'done') assert.ok(await (one.isComplete?.() ?? true), printed)
      await check({ ...outcome, claim, printed }, one)
    })
}

/** Passes requests on to the first node. It drops the answer to each change, after `onChange`. */
const losingAnswers = async (t, onChange = () => undefined) => {
  const server = createServer(async (incoming, response) => {
    const { method, headers, url: path } = incoming
    const body = await buffer(incoming)
    const onward = request(first.url, { method, headers, path, agent: false }, async (answer) => {
      const bytes = await buffer(answer)
      const isChange = method !== 'GET' && !body.includes('"check":true') && !path.startsWith('/v1/search')
      if (isChange && (await onChange()) !== 'pass') response.destroy()
      else response.writeHead(answer.statusCode, answer.headers).end(bytes)
    })
    onward.on('error', () => response.destroy()).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${server.address().port}` }
}

test('with a typo, each fails and leaves its target alone; without one, each succeeds', async (t) => {
  for (const { title, line, typo, token, isMade, isComplete } of await prepare())
    await t.test(title, async () => {
      const mistyped = await run(typo, { token })
      assert.ok([2, 3].includes(mistyped.code), mistyped.stdout + mistyped.stderr)
      assert.equal(await isMade(), false)
      await done(line, { token })
      await eventually('the change', isMade)
      assert.ok(await (isComplete?.() ?? true))
    })
})

test('C3c: at one node of three, each makes its change, says so, and exits with 5', (t) =>
  underFault(
    t,
    async (runAll) => {
      for (const node of others) node.signal('SIGSTOP')
      const outcomes = await runAll().finally(() => others.map((node) => node.signal('SIGCONT')))
      await areConnected()
      return outcomes
    },
    async ({ code, claim, stdout, stderr, printed }, { printsToken }) => {
      assert.deepEqual([code, claim], [5, 'made'], printed)
      assert.match(stderr, /only 1 of 3 full nodes confirmed it/)
      assert.doesNotMatch(printed, /has ended/)
      if (printsToken) assert.equal(await statusAt(first, '/v1/cluster/tokens', stdout.trim()), 403)
    },
  ))

test('after a lost answer, each says what it may have changed', async (t) => {
  const at = await losingAnswers(t)
  await underFault(
    t,
    (runAll) => runAll(() => ({ at })),
    async ({ code, claim, stdout, printed }, { isMade, printsToken }) => {
      assert.deepEqual([code, claim], [5, 'maybe'], printed)
      await eventually('the change', isMade)
      if (printsToken) assert.equal(await statusAt(first, '/v1/cluster/tokens', stdout.trim()), 403)
    },
  )
})

test('at a node whose disk is full, none succeeds, and none denies a change that is made later', { skip }, (t) => {
  const limitFiles = (size) => execFileSync('prlimit', ['--pid', String(first.pid), `--fsize=${size}:unlimited`])
  return underFault(
    t,
    async (runAll) => {
      limitFiles(0)
      const outcomes = await runAll().finally(() => limitFiles('unlimited'))
      await first.ready()
      await areConnected()
      return outcomes
    },
    ({ code, claim, printed }) => {
      assert.ok(code === 5 && claim !== 'made', printed)
      assert.match(printed, /disk/)
    },
  )
})

test('with standard output on a full disk, each fails and says what it has changed', { skip }, (t) =>
  underFault(
    t,
    (runAll) =>
      runAll(() => ({ stdout: new CheckedOutput(createWriteStream('', { fd: openSync('/dev/full', 'w') })) })),
    ({ code, claim, stderr, printed }, { printsToken }) => {
      // A token is replaced only once its successor is saved.
      assert.deepEqual([code, claim], [1, printsToken ? 'nothing' : 'made'], printed)
      assert.match(stderr, /standard output: ENOSPC/)
    },
  ),
)

test('a command that gives access back also fails for a name that matches nothing', async () => {
  const token = await done('token mint --cluster --scope admin -q')
  const outcomes = [await run(`unban zns:${'0'.repeat(32)}`), await run('service enable payments/nothing', { token })]
  assert.deepEqual(
    outcomes.map(({ code }) => code),
    [3, 3],
  )
})

test('a command that reaches no node claims no change', async () => {
  const at = await losingAnswers({ after: (close) => setImmediate(close) })
  await eventually('a closed port', () =>
    fetch(at.url).then(
      () => false,
      (error) => error.cause?.code === 'ECONNREFUSED',
    ),
  )
  const outcome = await run(`token revoke ${'0'.repeat(12)}`, { at })
  assert.deepEqual([outcome.code, claimOf(outcome)], [5, 'nothing'])
})

test('the advice for a successor that nobody has got leads to one that works, also in JSON', async (t) => {
  const old = await done('token mint --cluster --scope admin -q')
  const { stderr } = await run(`token replace ${idOf(old)} --json`, { at: await losingAnswers(t) })
  const { message, remedy, changed, may_have_changed: unsure } = JSON.parse(stderr)
  assert.deepEqual([changed, unsure.length], [[], 1])
  assert.match(message, new RegExp(`^may have replaced the token ${idOf(old)} by `))
  const successor = await done(`${/Run `rollcall (.*?)`/.exec(remedy)[1]} -q`)
  for (const token of [old, successor]) assert.equal(await statusAt(first, '/v1/cluster/tokens', token), 200)
})

/** Starts the command as a process. @param before a program that runs it. */
const start = (line, stdio, { before = [], at = first } = {}) => {
  const [program, ...args] = [...before, process.execPath, ROLLCALL, ...line.split(' ')]
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    ROLLCALL_REGISTRY_URL: at.url,
    ROLLCALL_MESH_CLUSTER_KEY_FILE: cluster.keyFile,
  }
  const child = spawn(program, args, { stdio: [...stdio, 'pipe'], env })
  killWithThisProcess(child)
  const ended = Promise.all([once(child, 'exit'), text(child.stderr)]).then(([[code], stderr]) => ({ code, stderr }))
  return { child, ended }
}

test('a disk that takes only half of a new token leaves the old one valid', { skip }, async () => {
  const old = await done('token mint --cluster --scope admin -q')
  const file = join(folder, 'tokens')
  writeFileSync(file, '#'.repeat(2 ** 20))
  const fd = openSync(file, 'a')
  const before = ['prlimit', `--fsize=${2 ** 20 + 20}`]
  const { code, stderr } = await start(`token replace ${idOf(old)} --overlap 0 -q`, ['ignore', fd], { before }).ended
  closeSync(fd)
  assert.match(stderr, /^rollcall: output_failed: cannot write the secret to standard output: EFBIG.*\n$/)
  assert.deepEqual([code, await statusAt(first, '/v1/cluster/tokens', old)], [1, 200])
})

test('a closed pipe loses no secret silently, hides no verdict, and ends a command that watches', async () => {
  const closed = (line) => {
    const { child, ended } = start(line, ['ignore', 'pipe'])
    child.stdout.destroy()
    return ended
  }
  writeFileSync(join(folder, 'other.toml'), '[teams.other]\n')
  const [minted, checked, watched] = await Promise.all(
    [
      'token mint --cluster --scope search',
      `cluster apply ${join(folder, 'other.toml')} --check`,
      'status --watch',
    ].map(closed),
  )
  assert.match(minted.stderr, /^rollcall: output_failed: created the token \w+, but .*EPIPE. Nobody has that token/m)
  assert.deepEqual([minted.code, checked.code, watched], [1, 1, { code: 0, stderr: '' }])
})

test('a command that is stopped while it waits for an answer says what it may have changed', async (t) => {
  const at = await losingAnswers(t, () => child.kill('SIGTERM') && ended)
  const { child, ended } = start('team create stopped', ['ignore', 'ignore'], { at })
  const { code, stderr } = await ended
  assert.match(stderr, /^rollcall: canceled: may have created the team stopped, but did not finish/)
  assert.equal(code, 143)
  assert.match(await done('team create stopped'), /exists/)
})

test('a policy on standard input has the limit of a file', async () => {
  const { child, ended } = start('cluster apply -', ['pipe', 'ignore'])
  let megabytes = 0
  const comments = function* () {
    for (; megabytes < 300; megabytes++) yield `${'#'.repeat(2 ** 20)}\n`
  }
  Readable.from(comments(), { objectMode: false }).pipe(child.stdin.on('error', () => undefined))
  const { code, stderr } = await ended
  assert.match(stderr, /standard input is larger than 4 MiB/)
  assert.ok(code === 2 && megabytes < 20, `exit ${code} after ${megabytes} MB`)
})

const POLICY = `${SETTINGS}[teams.payments]\n[teams.support]\n`

test('a check of the policy and the status fail at a node that is cut off, also from only one other', async () => {
  const exported = await done('cluster export')
  for (const { name } of cluster.nodes.slice(3)) await run(`cluster remove ${name}`)
  await eventually('a healthy cluster', async () => (await run('status')).code === 0)
  assert.equal((await apply(exported, '--check')).code, 0)
  await others[1].kill()
  const { code, stdout } = await apply(exported, '--check')
  assert.match(stdout, /^this node matches the file, but node-2 did not confirm that/m)
  assert.deepEqual([code, (await apply(exported, '--check --no-strict')).code], [5, 0])
  await eventually('an unhealthy cluster', async () => (await run('status')).code === 1)
})

test('if the node dies during an apply, the error says that the file is applied in part', async (t) => {
  let changes = 0
  const at = await losingAnswers(t, () => (++changes === 1 ? 'pass' : first.kill()))
  const wanted = `${POLICY}[teams.late]\n[services."payments/ledger"]\ndisable = ["*"]\n`
  const { code, stderr } = await apply(wanted, '--yes', { at })
  assert.match(
    stderr,
    /^rollcall: unreachable: changed rules, and may have applied the settings, .* applied only in part. Repeat/m,
  )
  assert.equal(code, 5)
  const { stdout } = await apply(wanted, '--check', { at: others[0] })
  assert.deepEqual(stdout.match(/^\+ .*/gm), ['+ team late'])
})
