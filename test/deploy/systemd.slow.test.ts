/** Checks the systemd unit with systemd's own program. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { repoRoot } from '../../scripts/repo.ts'

/** Ten times the exposure level, from 0 to 100. The network, which a node needs, accounts for most of it. */
const EXPOSURE_MAX = 15

test('the systemd unit is valid and hardened', async (t) => {
  if (spawnSync('systemd-analyze', ['--version']).status !== 0) return t.skip('systemd-analyze is not installed')
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-systemd-'))
  t.after(() => rm(folder, { recursive: true }))
  const unit = join(folder, 'rollcall.service')
  const text = await readFile(join(repoRoot, 'deploy/systemd/rollcall.service'), 'utf8')
  // The command is not installed on this machine.
  await writeFile(
    unit,
    text.replace('ExecStart=rollcall ', `ExecStart=${repoRoot}/packages/command/cli/bin/rollcall.js `),
  )

  const analyze = (...args: string[]): { readonly status: number | null; readonly output: string } => {
    const { status, stdout, stderr } = spawnSync('systemd-analyze', [...args, unit], { encoding: 'utf8' })
    return { status, output: stdout + stderr }
  }
  assert.deepEqual(analyze('verify', '--man=no', '--recursive-errors=no'), { status: 0, output: '' })
  const security = analyze('security', '--offline=true', '--no-pager', `--threshold=${EXPOSURE_MAX}`)
  assert.equal(security.status, 0, security.output)
})
