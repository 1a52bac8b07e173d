/** Runs a command in a network namespace without any interface to the outside. It can only connect out, to one port. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'

export const UNSHARE = ['--user', '--map-root-user', '--net', '--pid', '--fork', '--kill-child']

export const canIsolate = (): boolean =>
  spawnSync('unshare', [...UNSHARE, 'ip', 'link', 'set', 'lo', 'up']).status === 0

/** Listens on the port inside the namespace, and passes connections to the socket file, which namespaces share. */
const WAY_OUT = `
const [file, port, command, ...args] = process.argv.slice(1)
const { connect, createServer } = require('node:net')
const { execSync, spawn } = require('node:child_process')
execSync('ip link set lo up')
createServer((inner) => require('node:stream').pipeline(inner, connect(file), inner, () => {}))
  .listen(Number(port), '127.0.0.1', () => spawn(command, args, { stdio: 'inherit' }).on('exit', (code) => process.exit(code ?? 1)))`

/** Killing the returned process ends everything in the namespace. */
export const isolated = async (
  command: readonly string[],
  { file, port, env }: { readonly file: string; readonly port: number; readonly env: NodeJS.ProcessEnv },
): Promise<ChildProcess> => {
  const outside = createServer((inner) => pipeline(inner, connect(port, '127.0.0.1'), inner, () => undefined))
  await once(outside.listen(file), 'listening')
  const child = spawn('unshare', [...UNSHARE, process.execPath, '--eval', WAY_OUT, file, String(port), ...command], {
    env,
  })
  killWithThisProcess(child)
  return child.once('exit', () => outside.close())
}
