import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { Post } from '../init.ts'

/** A user and password in the URL become basic authentication. Only the status of the answer is read. */
export const post: Post = ({ url, headers, body, signal }) =>
  new Promise((resolve) => {
    // The message of an error can contain parts of the URL.
    const failed = (error: unknown): void =>
      resolve({ error: `the request failed: ${(error as NodeJS.ErrnoException).code ?? 'invalid URL'}` })
    const all = { ...headers, 'content-type': 'application/json', 'user-agent': 'rollcall' }
    try {
      const send = url.startsWith('https:') ? httpsRequest : httpRequest
      const request = send(url, { method: 'POST', headers: all, agent: false, signal }, (response) => {
        resolve({ status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'] })
        response.destroy()
      })
      request.on('error', failed).end(body)
    } catch (error) {
      failed(error)
    }
  })
