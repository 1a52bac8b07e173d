/** Lets a release write its fixture. See fixtures/README.md. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withOpenAccess } from '@rollcall/testkit'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { answersOf, archiveOf, get } from './fixture.ts'
import {
  LIVE,
  owner,
  questions,
  TEAM,
  writeCommon,
  writeContested,
  writeFormat1,
  writeFormat3,
  writePurged,
} from './fixture-data.ts'
import { writeLogins } from './fixture-watcher.ts'
import { accepted } from './owners.ts'

const [release = '', program = '', laterProgram] = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'rollcall-fixture-'))
const run = (...words: string[]): string => execFileSync(process.execPath, [program, ...words], { encoding: 'utf8' })

const tokenFile = join(folder, 'admin-tokens')
const token = run('token', 'mint', '--note', 'fixture', '--file', tokenFile, '--quiet').trim()

const FAST_PURGE = [
  'heartbeat.interval_seconds=1',
  'heartbeat.inactive_threshold_seconds=10',
  'heartbeat.max_clock_skew_seconds=2',
  'heartbeat.sweep_interval_seconds=2',
  'heartbeat.restart_grace_seconds=3',
  'tombstone.retention_seconds=6',
]

interface Started {
  readonly child: ChildProcess
  readonly url: string
  readonly mesh: string
  readonly nodeId: string
  readonly dataDir: string
}

/** Uses only the flags and routes that all releases have. */
const start = async (name: string, peer?: Started, settings: string[] = [], command = program): Promise<Started> => {
  const [http, mesh] = [`127.0.0.1:${await freePort()}`, `/ip4/127.0.0.1/tcp/${await freePort()}/ws`]
  const [url, dataDir] = [`http://${http}`, join(folder, name)]
  const options = [
    '--name',
    name,
    '--data',
    dataDir,
    '--http',
    http,
    '--mesh',
    mesh,
    ...(peer ? ['--join', peer.mesh] : []),
  ]
  const set = [
    'log.level=error',
    `security.admin_token_file=${tokenFile}`,
    'sync.interval_seconds=2',
    ...withOpenAccess(settings),
  ].flatMap((setting) => ['--set', setting])
  const child = spawn(process.execPath, [command, 'node', 'start', ...options, ...set], { stdio: 'inherit' })
  killWithThisProcess(child)
  await until(30_000, `${name} ready`, async () => child.exitCode !== null || (await fetch(`${url}/ready`)).ok)
  const nodeId = String((await get(url, '/v1/audit')).body.node_id)
  return { child, url, mesh: `${mesh}/p2p/${nodeId}`, nodeId, dataDir }
}

const stop = (...nodes: Started[]): Promise<unknown> =>
  Promise.all(nodes.map(({ child }) => child.kill('SIGTERM') && once(child, 'exit')))

/** Starts three nodes, of which one was cut off, with graves and with the data that only format 1 has. */
const firstCluster = async (): Promise<[Started, ...Started[]]> => {
  const early = await start('n1', undefined, FAST_PURGE)
  const peers = await Promise.all(['n2', 'n3'].map((name) => start(name, early, FAST_PURGE)))
  await writePurged(early.url)
  for (const { url } of [early, ...peers]) {
    await until(60_000, 'purge', async () => JSON.stringify(await get(url, '/v1/audit')).includes('"purged"'))
  }
  await stop(early, ...peers)
  const [n1, apart] = await Promise.all([start('n1'), start('n3')])
  await writeCommon(n1.url)
  await writeFormat1(n1.url)
  await writeContested(n1.url, apart.url)
  await stop(apart)
  const nodes = [n1, ...(await Promise.all([start('n2', n1), start('n3', n1)]))] as const
  for (const { url } of nodes) {
    for (const label of ['second', 'first', 'of-bare']) {
      await until(60_000, 'sync', async () => (await get(url, `/v1/entities/${owner(label).id}`)).status === 200)
    }
  }
  return [...nodes]
}

/** Writes the kinds of rows that format 4 added: a managed team and its changes. Returns the token of the team. */
const writeFormat4 = ({ url, dataDir }: Started): string => {
  const asOperator = ['--registry', url, '--data', dataDir]
  run('team', 'create', TEAM.name, ...asOperator)
  const teamToken = run('team', 'token', TEAM.name, '--note', TEAM.holder, '--quiet', ...asOperator).trim()
  run('service', 'create', TEAM.service, '--registry', url, '--token', teamToken)
  return teamToken
}

/** Writes the rules and approvals that format 5 added, and the folder of a watcher. Returns the paths that show the rules. */
const writeFormat5 = async ({ url, dataDir }: Started, teamToken: string): Promise<readonly string[]> => {
  const mint = ['token', 'mint', '--cluster', '--scope', 'admin', '--quiet', '--registry', url, '--data', dataDir]
  const [admin, service] = [run(...mint).trim(), `${TEAM.name}/${TEAM.service}`]
  // Since 0.6.0, a rule that matches no tool and an approval without a hash each need an option.
  const isStrict = !['0.4.0', '0.5.0'].includes(release)
  const lenient = isStrict ? ['--no-strict'] : []
  const change = (by: string, line: string) =>
    run('service', ...line.split(' '), ...lenient, '--registry', url, '--token', by)
  change(teamToken, `allow ${service}:get_* ${TEAM.name}`)
  change(teamToken, `disable ${service}:send`)
  change(teamToken, `enable ${service}:send`)
  change(admin, `disable ${service}:delete --reason incident`)
  change(admin, 'approval on')
  await writeLogins({ program, folder, url, teamToken }, () => {
    change(admin, `approve ${TEAM.name}/keyed${isStrict ? ' --yes' : ''}`)
    change(teamToken, `watchers ${service} east`)
  })
  return ['/v1/rules']
}

const POLICY = '[access]\nread = "everyone"\n[registration]\npolicy = "token"\n'

/** Writes what format 6 added: a policy, a kept head of a peer, a replaced key and a successor. Returns the path that shows the head. */
const writeFormat6 = async (node: Started): Promise<readonly string[]> => {
  const asOperator = ['--registry', node.url, '--data', node.dataDir]
  const peer = await start('n2', node, [`mesh.cluster_key_file=${join(node.dataDir, 'cluster.key')}`])
  const [file, heads] = [join(folder, 'policy.toml'), `/v1/audit/heads?node=${peer.nodeId}`]
  await until(60_000, 'a head', async () => (await get(node.url, heads)).body.heads.length > 0)
  writeFileSync(file, POLICY)
  run('cluster', 'apply', file, ...asOperator)
  await stop(peer)
  run('cluster', 'remove', peer.nodeId, ...asOperator)
  rmSync(peer.dataDir, { recursive: true })
  const mint = (...words: string[]): string => run('token', ...words, '--quiet', ...asOperator).trim()
  mint('replace', mint('mint', '--cluster', '--scope', 'search'))
  run('cluster', 'rekey', '--out', join(folder, 'new'), ...asOperator)
  await stop(node)
  renameSync(join(node.dataDir, 'cluster.key'), join(folder, 'retired.key'))
  cpSync(join(folder, 'new'), node.dataDir, { recursive: true })
  rmSync(join(folder, 'new'), { recursive: true })
  Object.assign(node, await start('n1'))
  return [heads]
}

/** Writes what format 7 added: a guard, and a parent whose child is limited to one service. Returns the child. */
const writeFormat7 = ({ url, dataDir }: Started): string => {
  const asOperator = ['--registry', url, '--data', dataDir]
  const file = join(folder, 'policy.toml')
  const guard = `[services."${TEAM.name}/guard"]\nwatchers = ["zns:svc:${'0'.repeat(32)}"]\n`
  const guarded = `[services."${TEAM.name}/keyed"]\nguard = "${TEAM.name}/guard:check"\n`
  writeFileSync(file, `${POLICY}[teams.${TEAM.name}]\n${guard}${guarded}`)
  run('cluster', 'apply', file, '--yes', ...asOperator)
  const mint = (...words: string[]): string => run('team', 'token', TEAM.name, '--quiet', ...words).trim()
  const parent = mint('--scope', 'call,mint', ...asOperator)
  return mint('--tools', `${TEAM.name}/keyed`, '--note', 'child', '--registry', url, '--token', parent)
}

const singleNode = async (): Promise<[Started]> => {
  const early = await start('n1')
  await writeCommon(early.url)
  if (release !== 'b0feae96') await writeFormat3(early.url)
  // A restart moves the rows from the log to a table.
  await stop(early)
  return [await start('n1')]
}

const nodes = release === '6e4ca93' ? await firstCluster() : await singleNode()
const [n1] = nodes
for (const label of release.startsWith('0.') ? [...LIVE, 'with-tools'] : LIVE) {
  const socket = await owner(label).beat(n1.url)
  for (const { url } of nodes) {
    await until(
      20_000,
      'beat',
      async () => (await get(url, `/v1/entities/${owner(label).id}`)).body.status === 'active',
    )
  }
  socket.close()
}
const teamToken = ['6e4ca93', 'b0feae96', '0.2.0'].includes(release) ? undefined : writeFormat4(n1)
const ofRules = teamToken === undefined || release === '0.3.0' ? [] : await writeFormat5(n1, teamToken)
const ofHeads = ofRules.length === 0 || release === '0.4.0' ? [] : await writeFormat6(n1)
const childToken = ofHeads.length === 0 || release === '0.5.0' ? undefined : writeFormat7(n1)
const paths = [...questions(), ...(teamToken === undefined ? [] : TEAM.questions), ...ofRules, ...ofHeads]
const changes = teamToken && run('audit', 'log', '--quiet', '--registry', n1.url, '--data', n1.dataDir)
const recorded = { nodeId: n1.nodeId, token, teamToken, childToken, changes, answers: await answersOf(n1.url, paths) }
const { links } = (await get(n1.url, '/v1/audit?limit=1000')).body
writeFileSync(join(folder, 'answers.json'), JSON.stringify({ ...recorded, links }, null, 2))
process.env.ROLLCALL_ADMIN_TOKEN = token
run('backup', join(folder, 'without-key.backup'), '--online', '--registry', n1.url)
await stop(...nodes)
run('backup', join(folder, 'with-key.backup'), '--data', n1.dataDir)
if (laterProgram !== undefined) {
  cpSync(n1.dataDir, join(folder, 'reopened'), { recursive: true })
  const later = await start('reopened', undefined, [], laterProgram)
  const stranger = owner('dev-stranger')
  await accepted(
    stranger.native(later.url, 'register_developer', { public_key: stranger.key, name: 'x', handle: 'ada' }),
  )
  await stop(later)
}
mkdirSync(join(archiveOf(release), '..'), { recursive: true })
const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--exclude=LOG*']
execFileSync('tar', ['-czf', archiveOf(release), ...anonymous, '-C', folder, '.'])
rmSync(folder, { recursive: true })
