/** Services through the command and both clients, with the commands and programs of docs/credentials.md and docs/run.md. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DeveloperClient, generateSeed, nobleSigner, RollcallClient } from '@rollcall/client'
import { instanceKey, startInstance } from '@rollcall/client/node'
import { NEWEST, TOKEN_FILES } from '../../packages/base/identity/test/token-files.ts'
import { Desk, Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { installPackage } from './support/example-agent.ts'
import { Cluster, killWithThisProcess } from './support/node-process.ts'
import { runPython, startPython, withoutPython } from './support/python-sources.ts'
import { until } from './support/wait.ts'

const cluster = await Cluster.start(1)
const registries = [cluster.node(0).url]
const client = new RollcallClient({ registries })
const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-services-')), [])
desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
after(() => Promise.all([desk.clear(), cluster.stop()]))

const [page, programs] = ['credentials', 'run'].map((name) => readFileSync(join(repoRoot, `docs/${name}.md`), 'utf8'))
const program = (language: string): string =>
  new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, 'm').exec(programs)?.[1] ?? ''
const secrets = page.split(/^## /m).find((section) => section.startsWith('Secrets of services')) ?? ''
const unused = new Set(
  Array.from(secrets.matchAll(/^(?:ROLLCALL_SERVICE=SECRET )?rollcall (.*)$/gm), ([, line = '']) => line),
)
/** Returns the arguments of the command of the page that starts with these words. */
const documented = (start: string): string[] => {
  const line = [...unused].find((one) => one.startsWith(start)) ?? assert.fail(`the page has no ${start}`)
  unused.delete(line)
  return line.split(' ')
}

const output = async (args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await desk.call(args)
  assert.equal(code, 0, stderr)
  return stdout
}
const secretIn = (text: string): string => /rcs_\S+/.exec(text)?.[0] ?? assert.fail(text)
const counted = (name: string, state: 'healthy' | 'total', count: number) =>
  until(60_000, `${count} ${state}`, async () => (await client.service(name)).counts[state] === count)

test('instances of the command and both clients run, return after their expiry, and end with their secret', {
  skip: withoutPython,
}, async (t) => {
  await output(['keys', 'new'])
  await output(['developer', 'register', '--name', 'Shop', '--handle', 'shop'])
  const secret = secretIn(await output(documented('service create')))
  const variables = { ROLLCALL_SERVICE: secret, ROLLCALL_REGISTRY_URL: cluster.node(0).url, HOME: desk.path('empty') }
  // The folder is inside the checkout so that module resolution finds the libraries.
  await mkdir(join(repoRoot, '.data'), { recursive: true })
  const project = await mkdtemp(join(repoRoot, '.data/docs-'))
  t.after(() => rm(project, { recursive: true, force: true }))
  const script = 'echo "$ROLLCALL_NAME [$ROLLCALL_SERVICE]"; exec sleep 600'
  const command = desk.start(
    [
      ...documented('run').slice(0, -2),
      '--no-detect',
      '--check',
      `${cluster.node(0).url}/health`,
      '--drain',
      '0',
      '--',
      'sh',
      '-c',
      script,
    ],
    variables,
  )
  await installPackage(project)
  const typescript = new Running(
    spawn(process.execPath, ['--input-type=module', '-e', program('ts')], { cwd: project, env: variables }),
  )
  const python = new Running(startPython(program('python'), variables))
  const all = [command, typescript, python]
  for (const running of all) {
    killWithThisProcess(running.child)
    t.after(() => running.kill('SIGKILL'))
  }
  await counted('checkout', 'healthy', 3)
  assert.match(await output(documented('service list')), /^checkout +shop +healthy +3 of 3 healthy +2\.0\.0$/m)
  assert.match(
    await output(documented('service info')),
    /LABELS +ID\n\S+:5000 +healthy +2\.0\.0 +env:prod +zns:\w+\n\n/,
  )
  assert.equal((await client.service('checkout', { labels: { env: 'test' } })).instances_total, 2)

  await output(['service', 'update', 'checkout', '--expire', '18'])
  for (const running of all) running.kill('SIGSTOP')
  await counted('checkout', 'total', 0)
  assert.match(await output(documented('service update')), /after 60 min/)
  for (const running of all) running.kill('SIGCONT')
  await counted('checkout', 'healthy', 3)

  await output(documented('service rotate'))
  const during = await startInstance({ entity_url: 'http://a.test' }, { secret, registries })
  const next = secretIn(await output(['service', 'rotate', 'shop/checkout', '--overlap', '0', '-q']))
  assert.equal((await during.ended)?.code, 'secret_revoked')
  for (const running of all) {
    const { code, stdout, stderr } = await running.ended
    assert.equal(code, running === command ? 4 : 1, stderr)
    assert.match(stderr, /revoked/)
    assert.match(stderr, /secret of the service/)
    assert.doesNotMatch(stdout + stderr, /rcs_/)
  }
  assert.equal(command.stdout, 'checkout []\n')
  assert.equal(existsSync(desk.path('empty')), false, 'no file is written')

  const refusal = async (ROLLCALL_SERVICE: string) =>
    (await desk.call(['run', '--url', 'http://a.test', '--no-detect', '--check', 'none'], { ROLLCALL_SERVICE })).stderr
  assert.match(await refusal(secret), /^rollcall: secret_revoked: /)
  assert.match(await refusal(next.slice(0, -1)), /^rollcall: usage: invalid ROLLCALL_SERVICE: [^_]*incomplete[^_]*$/)
  assert.match(await refusal(''), /ROLLCALL_SERVICE is empty/)
  await output(documented('service remove'))
  assert.match(await refusal(next), /^rollcall: service_not_found: /)
  assert.deepEqual([...unused], [])
})

test('a newcomer gets a key, learns who holds the name, and cannot change the service of another', async () => {
  const first = new DeveloperClient({ registries, signer: nobleSigner(generateSeed()) })
  await first.register({ name: 'First', handle: 'First-Team' })
  await first.createService('billing')
  const key = ['--key', desk.path('newcomer.json')]
  const { stdout, stderr } = await desk.call(['service', 'create', 'Billing', '-q', ...key])
  assert.match(stdout, /^rcs_billing_\w+\n$/)
  assert.match(stderr, /created a new key.*\nrollcall: warning: first-team\/billing .* holds the name billing/)
  assert.match((await desk.call(['service', 'remove', 'first-team/billing', ...key])).stderr, /forbidden/)
  assert.match((await desk.call(['service', 'create', 'billing', ...key])).stderr, /exists already/)
  assert.equal((await client.services({ name: 'billing' })).total, 2)
})

test('create names the entities of the owner that yield, and update keeps other labels', async () => {
  const [owner, entity] = [desk.path('owner.json'), desk.path('entity.json')]
  await output(['keys', 'new', '--key', owner])
  const profile = ['--name', 'orders', '--url', 'http://a.test', '--label', 'env=prod,zone:a', '--label', 'team:x']
  const id = (await output(['register', ...profile, '--key', entity, '--developer-key', owner, '-q'])).trim()
  await output(['update', '--key', entity, '--label', 'zone:', '--label', 'ENV:test', '--version', '2.1'])
  const { labels, version } = await client.get(id)
  assert.deepEqual([labels, version], [{ ENV: 'test', team: 'x' }, '2.1'])
  assert.match(
    (await desk.call(['service', 'create', 'orders', '--key', owner])).stderr,
    new RegExp(`no longer reaches .*${id}`),
  )
})

test('goodbyes state why: the command exited, or Python raised an error', { skip: withoutPython }, async () => {
  const printed = await runPython(`
services = Services("${registries[0]}", Key.generate())
old = services.create("Mail", expire_seconds=3600)
secret = services.rotate("mail", overlap_seconds=0)
print(outcome(lambda: instance("http://a.test", secret=old, registries="${registries[0]}")))
def work(error):
    with instance("http://a.test", secret=secret, registries="${registries[0]}", version=str(error)) as heartbeats:
        assert heartbeats.wait_active(30)
        if error:
            raise ValueError
for error in (False, True):
    outcome(lambda: work(error))
    print(*[one["inactive_reason"] for one in services.get("mail", version=error)["instances"]])
services.create("gone")
services.set_expiry("gone", 7200)
services.remove("gone")
print([one["name"] for one in services.list() if one["name"] in ("mail", "gone")], secret)`)
  assert.match(printed, /^secret_revoked: .*\nstopped\nexited\n\['mail'\] rcs_/)
  const args = [
    'run',
    '--url',
    'http://a.test',
    '--no-detect',
    '--check',
    'none',
    '--version',
    '3',
    '--',
    'sleep',
    '600',
  ]
  const running = desk.start(args, { ROLLCALL_SERVICE: secretIn(printed) })
  await running.printed(/is running/)
  running.kill('SIGHUP')
  assert.equal((await running.ended).code, 129)
  assert.match(await output(['service', 'info', 'mail', '--version', '3']), /^http:\/\/a\.test +failed \(it exited\) /m)
})

test('a secret is not lost with the answer to its creation', async () => {
  const lossy = async (url: string, init: RequestInit) => {
    const response = await fetch(url.replace('/lossy/', '/'), init)
    if (url.includes('/lossy/')) throw new Error('the answer is lost')
    return response
  }
  const developer = new DeveloperClient({
    registries: [`${registries[0]}/lossy`, ...registries],
    signer: nobleSigner(generateSeed()),
    fetch: lossy,
  })
  const { signer, name, serviceProof } = instanceKey((await developer.createService('lossy-one')).secret)
  await new RollcallClient({ registries, signer }).register({ name, entity_url: 'http://a.test' }, { serviceProof })
})

test('Python says goodbye over a new connection if it has none', { skip: withoutPython }, async () => {
  const program = `
import threading
client = Client("${registries[0]}", Key.generate())
id = client.ensure("cut-off", entity_url="http://a.test")["entity_id"]
with client.heartbeats() as heartbeats:
    assert heartbeats.wait_active(30)
    pause, waits = heartbeats._nodes.pause, threading.Event()
    heartbeats._nodes.pause = lambda: print(pause() <= 0.2) or waits.set() or 600
    heartbeats._session._socket.close()
    waits.wait()
heartbeats.wait()
print(client.get(id)["inactive_reason"])`
  assert.equal(await runPython(program), 'True\nstopped\n')
})

test('Python uses the newest token of ROLLCALL_TOKEN_FILE, however it was appended', {
  skip: withoutPython,
}, async () => {
  const files = TOKEN_FILES.map((_, at) => desk.path(`token-${at}`))
  await Promise.all(files.map((file, at) => writeFile(file, TOKEN_FILES[at])))
  const printed = await runPython(`
from rollcall.services import _newest_token
for file in ${JSON.stringify(files)}:
    print(_newest_token(file))`)
  assert.equal(printed, `${NEWEST}\n`.repeat(TOKEN_FILES.length))
})
