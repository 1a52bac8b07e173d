/** The real runtime and a real model, which are installed once, and a hub of the test that serves this model. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../../../scripts/repo.ts'
import { npmPackage } from '../../../../../test/clients/support/npm-package.ts'

export const MODEL = 'Xenova/all-MiniLM-L6-v2'

const DOWNLOAD = `
  const { locateModel } = await import('./packages/node/encoder/dist/locate.js')
  const options = { signal: AbortSignal.timeout(300_000), onProgress: () => undefined }
  console.log(JSON.stringify(await locateModel(process.argv[1], process.argv[2], options)))`

/** It runs in another process, because the runner of tests has taken the machine's extra certificates from this one. */
const download = async (name) => {
  const args = ['--input-type=module', '--eval', DOWNLOAD, name, join(repoRoot, 'node_modules/.cache/rollcall-models')]
  const env = { NODE_EXTRA_CA_CERTS: process.env.npm_config_cafile, ...process.env }
  return JSON.parse((await promisify(execFile)(process.execPath, args, { cwd: repoRoot, env })).stdout)
}

/** Returns the folders of the runtime and of the model, or why one of them is missing. */
export const installModel = async (name = MODEL) => {
  const runtime = await npmPackage('onnxruntime-node@1.31.1')
  if ('missing' in runtime) return runtime
  return download(name).then(
    (model) => ({ ...model, modules: runtime.modules, runtime: join(runtime.modules, 'onnxruntime-node') }),
    (error) =>
      /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT/.test(error.message)
        ? { missing: `${name} is not installed: its hub is unreachable` }
        : Promise.reject(error),
  )
}

/** Like Hugging Face, it redirects to each file. It also takes requests as a proxy. `fault` is what it does with the weights. */
export const startHub = async (folder) => {
  const hub = { asked: [], fault: undefined }
  const server = createServer((request, response) => {
    hub.asked.push(request.url)
    const { pathname } = new URL(request.url, hub.url)
    const name = pathname.replace(`/${MODEL}/resolve/main/`, '').replace('/files/', '')
    if (!existsSync(join(folder, name))) return response.writeHead(pathname.includes(MODEL) ? 404 : 401).end()
    const bytes = readFileSync(join(folder, name))
    if (!pathname.startsWith('/files/')) {
      const etag = `"${createHash('sha256').update(bytes).digest('hex')}"`
      return response.writeHead(302, { location: `/files/${name}`, 'x-linked-etag': etag }).end()
    }
    const fault = name.endsWith('.onnx') && hub.fault
    if (fault === 'page') return response.writeHead(200, { 'content-type': 'text/html' }).end('<p>Log in first')
    if (fault === 'alter') bytes[1e6] ^= 1
    response.writeHead(200, { 'content-length': bytes.length })
    if (fault !== 'stall') return response.end(bytes)
    response.write(bytes.subarray(0, 5e6))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return Object.assign(hub, {
    url: `http://127.0.0.1:${server.address().port}`,
    cut: () => server.closeAllConnections(),
    close: () => server.close().closeAllConnections(),
  })
}
