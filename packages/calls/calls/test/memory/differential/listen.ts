import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

export const KEY = { 'x-key': 'key-of-the-owner' }

/** Serves a function from a `Request` to a `Response`. `cut` breaks the connections of all open POST requests. */
export const listen = async (answer) => {
  const posts = new Set()
  const pass = async (request, response) => {
    const { method, headers } = request
    const left = new AbortController()
    if (method === 'POST') posts.add(response)
    response.once('close', () => {
      posts.delete(response)
      if (!response.writableFinished) left.abort()
    })
    const body = (await text(request)) || null
    const reply = await answer(new Request(origin + request.url, { method, headers, body, signal: left.signal }), body)
    const reader = reply.body?.getReader()
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).flushHeaders()
    response.once('close', () => Promise.allSettled([reader?.cancel()]))
    for (let next = await reader?.read(); next?.done === false; next = await reader.read()) response.write(next.value)
    response.end()
  }
  const http = createServer((request, response) => pass(request, response).catch(() => response.destroy()))
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${http.address().port}`
  return {
    origin,
    cut: () => {
      for (const response of posts) response.destroy()
    },
    close: () => http.close().closeAllConnections(),
  }
}

export const lacksKey = ({ headers }) => headers.get('x-key') !== KEY['x-key']

export const withStatus = (status, words = '') => new Response(words, { status })

/** @param events an async iterable of the texts of events. */
export const eventStream = (events) =>
  new Response(ReadableStream.from(events), { headers: { 'content-type': 'text/event-stream' } })
