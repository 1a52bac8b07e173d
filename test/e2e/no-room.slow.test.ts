/** The installed command and a stopped node share a small file system, which then fills up. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { stageProgram } from '../../scripts/pack/program.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { Cluster, killWithThisProcess } from './support/node-process.ts'

const OWN_MOUNTS = ['--user', '--map-root-user', '--mount']
const canMount = spawnSync('unshare', [...OWN_MOUNTS, 'mount', '-t', 'tmpfs', 'none', tmpdir()]).status === 0

test('on a full disk, commands name the cause and leave no files', {
  skip: !canMount && 'mount namespaces are not available',
}, async (t) => {
  const cluster = await Cluster.start(1)
  t.after(() => cluster.stop())
  const { dataDir } = cluster.node(0)
  await cluster.node(0).kill('SIGTERM')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rollcall-no-room-'))
  for (const name of ['package', 'disk']) mkdirSync(join(folder.path, name))
  await stageProgram(join(folder.path, 'package'))
  symlinkSync(join(repoRoot, 'node_modules'), join(folder.path, 'node_modules'))

  const mount = 'mount -t tmpfs -o size=100m none disk && echo mounted && exec cat'
  const holder = spawn('unshare', [...OWN_MOUNTS, 'sh', '-c', mount], { cwd: folder.path })
  killWithThisProcess(holder)
  t.after(() => holder.kill())
  await once(holder.stdout, 'data')
  const shell = (line) => {
    const inside = ['--target', String(holder.pid), '--user', '--mount', '--preserve-credentials', '--wd']
    const script = `rollcall() { node disk/package/bin/rollcall.js "$@"; }; ${line} 2>&1`
    const env = { PATH: process.env.PATH, HOME: folder.path }
    return spawnSync('nsenter', [...inside, 'sh', '-c', script], { env, encoding: 'utf8' }).stdout
  }
  shell(`cp -r package disk/package; cp -r ${dataDir} disk/data; rollcall backup good --data disk/data`)
  assert.notEqual(shell('find disk/package/.cache -type f -size +0'), '')
  shell('rm -r disk/package/.cache; cat /dev/zero >disk/filler')
  const files = shell('find disk | sort')

  assert.match(shell(`rollcall backup disk/new --data ${dataDir}`), /no space left on device, write 'disk\/new'/)
  assert.match(shell('rollcall backup new --data disk/data'), /the disk of \S*disk\/data is full/)
  assert.match(shell('rollcall restore good --force --data disk/data'), /the disk of \S*disk\/data is full/)
  assert.equal(shell('find disk | sort'), files)
})
