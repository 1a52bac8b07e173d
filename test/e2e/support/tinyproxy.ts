import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { Running } from '../../../packages/command/cli/test/command.ts'
import { freePort } from './free-port.ts'
import { killWithThisProcess } from './node-process.ts'

export const withoutTinyproxy =
  spawnSync('tinyproxy', ['-v']).error === undefined ? false : 'tinyproxy is not installed'

/**
 * Starts a forward proxy on loopback for the user `ada` with the password `made-up-word`. It logs to standard output.
 * @param more further lines of its configuration.
 */
export const startTinyproxy = async (configFile: string, more = '') => {
  const port = await freePort()
  await writeFile(configFile, `Listen 127.0.0.1\nPort ${port}\nBasicAuth ada made-up-word\nLogLevel Info\n${more}\n`)
  const child = spawn('tinyproxy', ['-d', '-c', configFile])
  killWithThisProcess(child)
  const log = new Running(child)
  await log.printed(/Accepting connections/)
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await once(child, 'close')
  }
  return { address: `127.0.0.1:${port}`, log, stop }
}
