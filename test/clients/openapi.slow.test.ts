/** Real FastAPI and Fastify services, with the documents that they generate, answer the same through a node as directly. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { STATUS_CODES } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import swagger from '@fastify/swagger'
import Fastify from 'fastify'
import { company } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { pypiProgram } from '../pypi/install.ts'

const python = await pypiProgram('fastapi')
const { b, support, callable, watch, atEnd } = await company()

const startFastApi = async () => {
  const program = join(import.meta.dirname, 'support/orders_api.py')
  const child = spawn(python.program, [program], { stdio: ['ignore', 'pipe', 'inherit'] })
  atEnd(() => child.kill())
  const [port] = await once(child.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
  return `http://127.0.0.1:${Number(port)}`
}

const startFastify = async () => {
  const app = Fastify({ forceCloseConnections: true })
  await app.register(swagger, { openapi: { info: { title: 'Orders', version: '1' } } })
  const object = (properties, required) => ({ type: 'object', properties, required })
  const TEXT = { type: 'string' }
  const part = { id: { type: 'integer', exclusiveMinimum: 0 }, note: { ...TEXT, nullable: true } }
  app.addSchema({ $id: 'Part', ...object({ ...part, parts: { type: 'array', items: { $ref: 'Part#' } } }, ['id']) })
  const inputs = {
    params: object({ id: TEXT }),
    querystring: object({ tag: { type: 'array', items: TEXT } }),
    headers: object({ 'x-note': TEXT }),
  }
  app.get('/orders/:id', { schema: { operationId: 'get_order', ...inputs } }, ({ params, query, headers }, reply) =>
    params.id === '0' ? reply.code(404).send('no such order') : { ...params, ...query, note: headers['x-note'] },
  )
  app.post('/orders', { schema: { operationId: 'add_order', body: { $ref: 'Part#' } } }, ({ body }, reply) =>
    reply.code(201).send(body),
  )
  app.delete('/orders/:id', { schema: { operationId: 'delete_order' } }, (_, reply) => reply.code(204).send())
  app.get('/openapi.json', { schema: { hide: true } }, (_, reply) => reply.send(app.swagger({ yaml: true })))
  atEnd(() => app.close())
  return app.listen({ host: '127.0.0.1', port: 0 })
}

const adding = (body) => [
  'add_order',
  `{"body":${body}}`,
  '/orders',
  { method: 'POST', headers: { 'content-type': 'application/json' }, body },
]
/** A tool and its arguments, and the same request as a person would write it. */
const CALLS = [
  ['get_order', '{"id":9007199254740993}', '/orders/9007199254740993'],
  ['get_order', '{"id":"größe 1?#%2e"}', '/orders/gr%C3%B6%C3%9Fe%201%3F%23%252e'],
  ['get_order', '{"id":"a/b"}', '/orders/a%2Fb'],
  [
    'get_order',
    '{"id":7,"tag":["a&b=c","+ "],"x-note":"a; b"}',
    '/orders/7?tag=a%26b%3Dc&tag=%2B+',
    { headers: { 'x-note': 'a; b' } },
  ],
  ['get_order', '{"id":0}', '/orders/0'],
  adding('{"id":1311768467463790321,"note":null,"parts":[{"id":2,"parts":[{"id":3,"note":"日本"}]}]}'),
  adding('{"id":0}'),
  ['delete_order', '{"id":7}', '/orders/7', { method: 'DELETE' }],
]

const call = async (id, values) => {
  const headers = { authorization: `Bearer ${support}`, 'content-type': 'application/json' }
  const body = `{"id":"payments/${id}","arguments":${values}}`
  return (await fetch(`${b.url}/v1/calls`, { method: 'POST', headers, body })).json()
}

const compare = async (name, url, calls) => {
  await watch([{ name, url, openapi: `${url}/openapi.json`, callable: ['*_order'] }])
  await callable(`payments/${name}:get_order`)
  for (const [tool, values, path, init] of calls) {
    const direct = await fetch(url + path, init)
    const [head, body] = [`HTTP ${direct.status} ${STATUS_CODES[direct.status]}`, await direct.text()]
    const { result, message } = await call(`${name}:${tool}`, values)
    assert.equal(result?.content[0].text ?? message, direct.ok ? body || head : `${head}\n\n${body}`)
    assert.equal(result.isError === true, !direct.ok)
  }
}

test('a FastAPI service answers as it does directly', { skip: python.missing }, async () => {
  const url = await startFastApi()
  const form = { method: 'POST', body: new URLSearchParams('text=a+%26+b&tag=x&tag=y') }
  await compare('fastapi', url, [
    ...CALLS,
    ['get_order', '{"id":7,"theme":"a=b/c"}', '/orders/7', { headers: { cookie: 'theme=a=b/c' } }],
    ['search_order', '{"body":{"text":"a & b","tag":["x","y"]}}', '/search', form],
  ])
  // FastAPI decodes the path before it chooses a route.
  assert.match(await (await fetch(`${url}/orders/7%2Fcard`)).text(), /not offered/)
  assert.equal((await call('fastapi:get_order', '{"id":"7/card"}')).ran, 'no')
})

test('a Fastify service answers as it does directly', async () => compare('fastify', await startFastify(), CALLS))
