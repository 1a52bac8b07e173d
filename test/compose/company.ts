/** Follows the part of docs/company.md for compose, and then lists the services of the teams from this machine. */
import assert from 'node:assert/strict'
import { copyFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot } from '../../scripts/repo.ts'
import { CompanyGuide } from '../e2e/support/company-guide.ts'
import { Machine } from '../e2e/support/guide.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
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
  } finally {
    servers.stop()
    await machine.clear()
  }
}
