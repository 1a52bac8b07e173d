import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { targetOf, watch } from '../src/index.ts'
import { targetOfKeys } from '../src/sources/keys.ts'
import { parseService } from '../src/sources/service.ts'

const url = 'http://tides.example/mcp'

test('a source that forgets targetOf is told so', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-program-'))
  t.after(() => rm(folder, { recursive: true }))
  const source = { name: 'mine', follow: async ({ want }) => want([{ name: 'tides', url }]) }
  const watcher = await watch({
    registries: ['http://registry.invalid'],
    sources: [source],
    key: join(folder, 'key.json'),
  })
  await assert.rejects(watcher.ended, /the source mine .* pass it through targetOf/)
})

test('a variable that is not replaced is named with the reason', () => {
  const environment = { TOKEN: 'made-up' }
  const reference = ['$', '{TOKEN}'].join('')
  const inFile = parseService({ name: 'tides', url, headers: { a: '$TOKEN', b: 'pa$word' } }, environment)
  assert.deepEqual(inFile.warnings, [`$TOKEN is sent as it is; write ${reference} for the environment variable`])
  const inLabels = targetOfKeys({ url, 'headers.a': reference }, { name: 'tides', id: '' }, environment)
  assert.deepEqual(
    [inLabels.headers, inLabels.warnings],
    [{}, ['the environment variable TOKEN does not start with CHECK_; checks go without it']],
  )
  assert.deepEqual(targetOf({ name: 'tides', url, headers: { a: reference } }).headers, { a: reference })
})
