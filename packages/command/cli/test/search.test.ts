import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { atDesk } from './command.ts'

test('a search goes on after an empty page, but not if a page leads to itself', () =>
  atDesk(async (desk) => {
    const pages = [
      { results: [], next_cursor: '1' },
      { results: [{ entity_id: 'zns:1', status: 'active' }], next_cursor: '2' },
      { results: [], next_cursor: '2' },
    ]
    const server = createServer((request, response) => {
      const cursor = new URL(request.url ?? '', 'http://node').searchParams.get('cursor')
      response.end(JSON.stringify({ ...pages[Number(cursor)], total_found: 3, complete: true }))
    }).listen(0, '127.0.0.1')
    try {
      await once(server, 'listening')
      const address = server.address()
      const port = typeof address === 'object' ? address?.port : undefined
      const { stdout } = await desk.call(['search', '--quiet', '--registry', `http://127.0.0.1:${port}`])
      assert.equal(stdout, 'zns:1\n')
    } finally {
      server.close()
      server.closeAllConnections()
    }
  }))
