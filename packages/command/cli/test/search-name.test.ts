import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { runCommand } from '../src/main.ts'

test('a search without hits succeeds although the node refuses to show services', async (t) => {
  const server = createServer(({ url }, response) => {
    const isSearch = url.startsWith('/v1/search')
    response.writeHead(isSearch ? 200 : 403, { 'content-type': 'application/json' })
    response.end(
      JSON.stringify(
        isSearch ? { results: [], total_found: 0, complete: true } : { error: 'forbidden', message: 'no' },
      ),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  let printed = ''
  const output = { write: (text) => (printed += text) }
  const environment = { ROLLCALL_REGISTRY_URL: `http://127.0.0.1:${server.address().port}`, HOME: '/nonexistent' }
  const code = await runCommand(['search', 'tides'], { environment, stdout: output, stderr: output })
  assert.deepEqual([code, printed], [0, 'no results\n'])
})
