/** Starts the agent of a framework in a network namespace without a way out, behind a proxy that records its answers. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'
import { pypiProgram } from '../../pypi/install.ts'
import { UNSHARE } from '../support/isolated.ts'

export const FRAMEWORKS = {
  // The id of the assistant derives from the name of its graph.
  langgraph: {
    file: 'langgraph_agent.py',
    environment: 'langgraph',
    path: '/a2a/fe096781-5601-53d2-b2f6-0d3403f7e9ca',
  },
  adk: { file: 'adk_agent.py', environment: 'adk' },
  strands: { file: 'strands_agent.py', environment: 'strands' },
  pydantic: { file: 'pydantic_agent.py', environment: 'pydantic-ai', cannotAsk: true },
  'python-sdk': { file: 'sdk_agent.py', environment: 'a2a-sdk' },
  'javascript-sdk': { file: 'sdk-agent.mjs' },
}
const QUIET = {
  LANGGRAPH_NO_VERSION_CHECK: '1',
  LANGGRAPH_CLI_NO_ANALYTICS: '1',
  LANGSMITH_TRACING: 'false',
  OTEL_SDK_DISABLED: 'true',
}

/** Passes connections from the socket file, which namespaces share, to the port inside. */
const WAY_IN = `
const [file, program, script, port] = process.argv.slice(1)
const { connect, createServer } = require('node:net')
const { execSync, spawn } = require('node:child_process')
execSync('ip link set lo up')
createServer((outer) => require('node:stream').pipeline(outer, connect(port, '127.0.0.1'), outer, () => {})).listen(file)
spawn(program, [script, port], { stdio: 'ignore' })`

export const startFramework = async (name, folder) => {
  const { file, environment, path = '' } = FRAMEWORKS[name]
  const { program, missing } = environment ? await pypiProgram(environment) : { program: process.execPath }
  assert.ok(program, missing)
  const [socketPath, exchanges] = [join(folder, `${name}.socket`), []]
  const proxy = createServer(async (incoming, response) => {
    const [{ method, url, headers }, sent] = [incoming, await text(incoming)]
    const onAnswer = (answer) => {
      const exchange = { sent, type: answer.headers['content-type'], body: '' }
      if (method === 'POST') exchanges.push(exchange)
      answer.setEncoding('utf8').on('data', (piece) => (exchange.body += piece))
      answer.pipe(response.writeHead(answer.statusCode, answer.headers))
    }
    request({ socketPath, method, path: url, headers, agent: false }, onAnswer)
      .on('error', () => response.destroy())
      .end(sent)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const { port } = proxy.address()
  const inside = [
    process.execPath,
    '--eval',
    WAY_IN,
    socketPath,
    program,
    fileURLToPath(new URL(file, import.meta.url)),
    String(port),
  ]
  const child = spawn('unshare', [...UNSHARE, ...inside], {
    cwd: folder,
    env: { ...QUIET, PATH: process.env.PATH, HOME: folder },
    stdio: 'ignore',
  })
  killWithThisProcess(child)
  const url = `http://127.0.0.1:${port}${path}`
  const { value: card } = await until(120_000, name, async () => {
    const response = await fetch(`${url}/.well-known/agent-card.json`)
    return response.ok && response.json()
  })
  const stop = () => {
    child.kill('SIGKILL')
    proxy.close().closeAllConnections()
  }
  return { name, url, card, exchanges, stop }
}
