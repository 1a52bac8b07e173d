import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { nodeEnvironment } from '../src/nodes/data-folder.ts'

test('commands use the settings of the service unless another node is chosen', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-service-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'node.env')
  await writeFile(
    file,
    '# comment\nROLLCALL_NODE_DATA_DIR=/var/lib/rollcall\r\n  \r\nROLLCALL_MESH_LISTEN="/ip4/0.0.0.0/tcp/9/ws"\n',
  )
  const service = { ROLLCALL_NODE_DATA_DIR: '/var/lib/rollcall', ROLLCALL_MESH_LISTEN: '/ip4/0.0.0.0/tcp/9/ws' }

  assert.deepEqual(await nodeEnvironment({}, { HOME: '/home/a' }, file), { HOME: '/home/a', ...service })
  assert.deepEqual(await nodeEnvironment({ data: './data' }, {}, file), {})
  assert.deepEqual(await nodeEnvironment({ config: 'node.toml' }, {}, file), {})
  assert.deepEqual(await nodeEnvironment({}, { ROLLCALL_NODE_DATA_DIR: 'x' }, file), { ROLLCALL_NODE_DATA_DIR: 'x' })
  assert.deepEqual(await nodeEnvironment({}, { ROLLCALL_CONFIG: 'x' }, file), { ROLLCALL_CONFIG: 'x' })
  assert.deepEqual(await nodeEnvironment({}, { HOME: '/home/a' }, join(folder, 'missing')), { HOME: '/home/a' })
})
