import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { secretInReach } from '../src/offers/secret-paths.ts'

const root = realpathSync(mkdtempSync(join(tmpdir(), 'rollcall-paths-')))
after(() => rmSync(root, { recursive: true }))
for (const folder of ['etc/logins/old', 'etc-notes', 'work', 'node/data'])
  mkdirSync(join(root, folder), { recursive: true })
symlinkSync(join(root, 'etc'), join(root, 'link'))
writeFileSync(join(root, 'node/data/node-token.json'), '{}')
const own = { 'the key': join(root, 'etc/key.json'), 'the logins': join(root, 'etc/logins') }
const reach = (program) => secretInReach({ cwd: join(root, 'work'), ...program }, own)

const WAYS = [
  (path) => ({ command: ['files', path] }),
  (path) => ({ command: ['files', `${path}/`] }),
  (path) => ({ command: ['files', '--root', path] }),
  (path) => ({ command: ['files', `--root=${path}`] }),
  (path) => ({ command: ['files', `--roots=/srv/none,${path}`] }),
  (path) => ({ command: ['files', `["/srv/none", "${path}"]`] }),
  (path) => ({ command: ['uv', 'run', '--directory', '/srv/none', 'files.py', path] }),
  (path) => ({ command: ['sh', '-c', `exec files "${path}"`] }),
  (path) => ({ command: ['docker', 'run', '-v', `${path}:/data:ro`, 'files', '/data'] }),
  (path) => ({ command: ['podman', 'run', `--mount=type=bind,src=${path},dst=/data`, 'files'] }),
  (path) => ({ command: ['files'], env: { ALLOWED: `/srv/none:${path}` } }),
]

test('a path that leads to a secret is found, however the server is given it', () => {
  const paths = {
    [root]: 'the key',
    '..': 'the key',
    '../link': 'the key',
    '../work/../etc/key.json': 'the key',
    '../etc/logins/old': 'the logins',
    '../node': 'the data of a node',
    '../node/data': 'the data of a node',
    '~/.rollcall': "rollcall's keys and logins",
    [join(homedir(), '.rollcall/endpoints')]: "rollcall's keys and logins",
    '/': 'the key',
  }
  for (const way of WAYS) {
    for (const [path, what] of Object.entries(paths))
      assert.match(reach(way(path)) ?? '', new RegExp(`could read ${what} at`), JSON.stringify(way(path)))
    for (const path of ['.', '../etc-notes', '../etc/other.txt']) assert.equal(reach(way(path)), undefined, path)
  }
})

test('the place of the program, and paths inside a container, give a server nothing', () => {
  for (const command of [
    ['uv', 'run', '--directory', root, 'server.py'],
    ['uvx', `--from=${root}`, 'server'],
    ['node', root],
    ['sh', '-c', `cd ${root} && exec ./server`],
    ['docker', 'run', '-i', '--rm', '-v', '/srv/none:/data', 'files', '/'],
  ])
    assert.equal(reach({ command, env: { HOME: root, PYTHONPATH: root } }), undefined, command.join(' '))
})
