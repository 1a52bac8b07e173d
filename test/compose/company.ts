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
    symlinkSync(join(repoRoot, 'deploy'), join(machine.folder, 'deploy'))
    const docker = `#!/bin/sh\nPATH='${PATH}'\n[ "$1" = compose ] || exec docker "$@"\nshift\nexec ${command.join(' ')} "$@"\n`
    writeFileSync(join(machine.folder, 'bin/docker'), docker, { mode: 0o755 })
    const guide = new CompanyGuide(machine, { origin: servers.url, alerts: 'http://node-a:8080/health' })
    const starts = () => Promise.all(NODES.map((node) => compose.inspect(node, '{{.State.StartedAt}}')))
    const ready = () =>
      until(90_000, 'ready nodes', async () => {
        for (const node of NODES) assert.ok((await fetch(`${compose.url(node)}/ready`)).ok)
        return true
      })
    /** The folder has a copy of the old key. */
    const replaceKey = async (steps) => {
      await machine.shell('env -u ROLLCALL_MESH_PORT rollcall token list --cluster --data .')
      await machine.shell(steps)
      await ready()
      await machine.shell(`docker compose run --rm -T setup token mint --cluster --scope search`)
      for (const node of NODES)
        await assert.rejects(
          machine.shell(
            `env -u ROLLCALL_MESH_PORT rollcall token list --cluster --data . --registry ${compose.url(node)}`,
          ),
          /was replaced/,
        )
    }
    await guide.follow('With Compose', 0)
    await ready()
    const before = await starts()
    await guide.follow('1.')
    assert.match(await guide.follow('With Compose', 1), /^\+ team support$.*support may use get_\*/ms)
    for (const node of NODES) assert.equal((await fetch(`${compose.url(node)}/v1/services`)).status, 401)
    assert.deepEqual(await starts(), before)
    await guide.follow('3.')
    await guide.isListed()
    await machine.shell(COPY_KEY)
    await replaceKey(REKEY_BY_SETUP)
    for (const node of NODES)
      assert.equal(await machine.shell(`docker compose exec -T ${node} find /cluster /data -name cluster.key`), '')
    await guide.isListed()
  } finally {
    servers.stop()
    await machine.clear()
  }
}

const blocksIn = (page, title) => {
  const section = readFileSync(join(repoRoot, page), 'utf8')
    .split(/^#+ /m)
    .find((text) => text.startsWith(title))
  return [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, code]) => `set -e\n${code}`)
}
const [REKEY_BY_SETUP] = blocksIn('docs/runbooks.md', 'A new key with Compose')
const [COPY_KEY] = blocksIn('docs/deploy.md', 'Where the cluster key is')
