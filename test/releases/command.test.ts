/** Operators often upgrade the command before the nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/cli/test/command.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { builtRelease } from './build-release.ts'

test('at a node of 0.2.0, the command suggests names, and asks for an upgrade where a route is missing', () =>
  atBuiltDesk(async (desk) => {
    const program = await builtRelease('d1141ed4')
    const node = new NodeProcess({ name: 'old', dataDir: desk.path('old'), settings: [], join: [], program })
    const run = (line) => desk.run(line.split(' '))
    try {
      await (await node.start()).ready()
      desk.environment.ROLLCALL_REGISTRY_URL = node.url
      for (const line of [
        'keys new',
        'developer register --name Kettles --handle kettles',
        'service create checkout',
      ]) {
        const { code, stderr } = await run(line)
        assert.equal(code, 0, stderr)
      }
      assert.match((await run('info kettles/chekout')).stderr, /did you mean "kettles\/checkout"\?/)
      for (const line of ['search --tools stock', `audit log --data ${node.dataDir}`]) {
        const { code, stderr } = await run(line)
        assert.equal(code, 3)
        assert.match(stderr, /no such path: \/v1\/.* earlier release than this command, upgrade it\./)
      }
      const { stderr } = await run(`search --tools stock --registry ${node.url}/typo`)
      assert.match(stderr, /no such path: \/typo\/v1\/tools\. Check the name, id or path\./)
    } finally {
      await node.kill()
    }
  }))
