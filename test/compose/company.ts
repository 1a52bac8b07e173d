/** Follows the part of docs/company.md for compose, lists the services of the teams from this machine, and replaces the key. */
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot } from '../../scripts/repo.ts'
import { CompanyGuide } from '../e2e/support/company-guide.ts'
import { Machine } from '../e2e/support/guide.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { until } from '../e2e/support/wait.ts'
import type { Compose } from './compose.ts'
import { NODES } from './nodes.ts'

export const checkCompany = async (compose: Compose): Promise<void> => {
  const { command, environment, files } = compose.invocation
  const { PATH, ...variables } = environment
  const machine = new Machine({ ...variables, ROLLCALL_REGISTRY_URL: compose.url('node-a') })
  const servers = await new ManyServers().start()
  try {
    copyFileSync(join(repoRoot, files[0]), join(machine.folder, files[0]))
    for (const folder of ['deploy', 'test']) symlinkSync(join(repoRoot, folder), join(machine.folder, folder))
    machine.set('COMPOSE_FILE', files.join(':'))
    const docker = `#!/bin/sh\nPATH='${PATH}'\n[ "$1" = compose ] || exec docker "$@"\nshift\nexec ${command.join(' ')} "$@"\n`
    writeFileSync(join(machine.folder, 'bin/docker'), docker, { mode: 0o755 })
    const guide = new CompanyGuide(machine, { origin: servers.url, alerts: 'http://node-a:8080/health' })
    const starts = () => Promise.all(NODES.map((node) => compose.inspect(node, '{{.State.StartedAt}}')))
    const before = await starts()
    await guide.follow('1.')
    assert.match(await guide.follow('With Compose'), /^\+ team support$.*support may use get_\*/ms)
    for (const node of NODES) assert.equal((await fetch(`${compose.url(node)}/v1/services`)).status, 401)
    assert.deepEqual(await starts(), before)
    await guide.follow('3.')
    await guide.isListed()
    await replaceKey(machine)
    await guide.isListed()
  } finally {
    servers.stop()
    await machine.clear()
  }
}

const replaceKey = async (machine: Machine): Promise<void> => {
  const [, steps] = /\*\*With Compose,\*\*.*?```sh\n(.*?)```/s.exec(
    readFileSync(join(repoRoot, 'docs/runbooks.md'), 'utf8'),
  )
  const atNode = (line) => machine.shell(`docker compose exec -T node-b ${line}`)
  await atNode('cp /cluster/cluster.key /data/old.key')
  await machine.shell(`set -e\n${steps}`)
  await until(90_000, 'a token of the new key', () => atNode('rollcall team token payments -q'))
  assert.match(
    await atNode('rollcall team token payments --set mesh.cluster_key_file=/data/old.key 2>&1 || true'),
    /was replaced/,
  )
}
