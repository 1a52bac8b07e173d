/** Starts the gateways of other projects in front of one server. Each function returns undefined if its program is not installed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../e2e/support/free-port.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { installed } from '../rivals/programs.ts'

const startWithConfig = (program, args, { folder, config, env }) => {
  const file = join(folder, 'config.json')
  mkdirSync(folder, { mode: 0o700 })
  writeFileSync(file, JSON.stringify(config))
  const child = spawn(program, [...args, file], { env: { HOME: folder, ...env }, stdio: 'ignore' })
  killWithThisProcess(child)
  const ended = once(child, 'exit')
  return { pid: child.pid, stop: () => child.kill('SIGKILL') && ended }
}

/** mcpproxy-go with its defaults, apart from the quarantine and all that would reach the internet. */
export const startMcpproxy = async (folder, { name, url }, call) => {
  const program = installed('mcpproxy')
  if (program === undefined) return undefined
  const listen = `127.0.0.1:${await freePort()}`
  const config = {
    listen,
    data_dir: folder,
    mcpServers: [{ name, url, protocol: 'streamable-http', enabled: true, quarantined: false }],
    quarantine_enabled: false,
    telemetry: { enabled: false },
    update_check: { enabled: false },
    check_server_repo: false,
    // It would download its table.
    tokenizer: { enabled: false },
  }
  const env = { MCPPROXY_TELEMETRY: 'false', MCPPROXY_DISABLE_AUTO_UPDATE: 'true' }
  const values = { name: `${name}:${call.name}`, args_json: JSON.stringify(call.arguments) }
  return {
    ...startWithConfig(program, ['serve', '--config'], { folder, config, env }),
    url: `http://${listen}/mcp`,
    params: { name: 'call_tool_write', arguments: values },
  }
}

/** TBXark/mcp-proxy, which makes one hop, and here neither checks nor logs anything. */
export const startThinProxy = async (folder, { name, url }, call) => {
  const program = installed('mcp-proxy')
  if (program === undefined) return undefined
  const addr = `127.0.0.1:${await freePort()}`
  const config = {
    mcpProxy: { baseURL: `http://${addr}`, addr, name: 'thin', version: '1', type: 'streamable-http' },
    mcpServers: { [name]: { url, transportType: 'streamable-http' } },
  }
  return {
    ...startWithConfig(program, ['--config'], { folder, config }),
    url: `http://${addr}/${name}/mcp`,
    params: call,
  }
}
