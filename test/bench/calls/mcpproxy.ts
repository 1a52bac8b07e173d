/** Starts mcpproxy-go with its defaults, apart from the quarantine and all that would reach the internet. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../e2e/support/free-port.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { installed } from '../rivals/programs.ts'

/** Returns undefined if it is not installed. */
export const startMcpproxy = async (folder, servers) => {
  const program = installed('mcpproxy')
  if (program === undefined) return undefined
  const listen = `127.0.0.1:${await freePort()}`
  const config = {
    listen,
    data_dir: folder,
    mcpServers: servers.map((server) => ({
      ...server,
      protocol: 'streamable-http',
      enabled: true,
      quarantined: false,
    })),
    quarantine_enabled: false,
    telemetry: { enabled: false },
    update_check: { enabled: false },
    check_server_repo: false,
    // It would download its table.
    tokenizer: { enabled: false },
  }
  mkdirSync(folder, { mode: 0o700 })
  writeFileSync(join(folder, 'config.json'), JSON.stringify(config))
  const env = { HOME: folder, MCPPROXY_TELEMETRY: 'false', MCPPROXY_DISABLE_AUTO_UPDATE: 'true' }
  const child = spawn(program, ['serve', '--config', join(folder, 'config.json')], { env, stdio: 'ignore' })
  killWithThisProcess(child)
  const ended = once(child, 'exit')
  return { url: `http://${listen}/mcp`, pid: child.pid, stop: () => child.kill('SIGKILL') && ended }
}
