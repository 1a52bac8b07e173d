/** Private nodes, a team, and its servers and watchers, each a process. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { editor } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../../packages/command/cli/test/command.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { Cluster, killWithThisProcess, ROLLCALL } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'

const SERVER = fileURLToPath(new URL('server.ts', import.meta.url))

export const quantile = (values, share) => values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))]

/** Resolves with the figures of `work`. */
export const onStage = async (size, settings, work, command = ROLLCALL) => {
  const cluster = await Cluster.start(0, ['access.read=token', ...settings])
  const [children, figures] = [[], []]
  await atBuiltDesk(async (desk) => {
    while (cluster.nodes.length < size) await (await cluster.add({ program: command })).ready()
    const urls = cluster.nodes.map(({ url }) => url)
    const operator = async (line) => {
      const variables = { ROLLCALL_REGISTRY_URL: urls[0], ROLLCALL_MESH_CLUSTER_KEY_FILE: cluster.keyFile }
      const { code, stdout, stderr } = await desk.call(line.split(' '), variables)
      assert.equal(code, 0, stderr)
      return stdout.trim()
    }
    await until(30_000, 'the team', () => operator('team create bench'))
    const mint = () => operator('team token bench -q')
    const env = { ...desk.environment, ROLLCALL_TOKEN: await mint(), ROLLCALL_REGISTRY_URL: urls.join() }
    const program = (args) => {
      const child = spawn(process.execPath, args, { env, stdio: 'ignore' })
      killWithThisProcess(child)
      children.push(child)
      const ended = once(child, 'exit')
      const running = {
        pid: child.pid,
        kill: (signal = 'SIGKILL') => child.kill(signal) && ended,
        start: () => Object.assign(running, program(args), { start: running.start }),
      }
      return running
    }
    const server = async (...file) => {
      const port = await freePort()
      return Object.assign(program([SERVER, String(port), ...file]), {
        url: `http://127.0.0.1:${port}/mcp`,
      })
    }
    const watcherArgs = (name, services) => {
      writeFileSync(desk.path(name), JSON.stringify({ defaults: { callable: true }, services }))
      return [
        command,
        'run',
        '--start',
        '--file',
        desk.path(name),
        '--watcher',
        name,
        '--key',
        desk.path(`${name}.key`),
      ]
    }
    const caller = async (url, token) => (await until(30_000, 'the token', () => editor(`${url}/mcp`, token))).value
    const watch = (name, services) => program(watcherArgs(name, services))
    figures.push(
      ...(await work({
        cluster,
        command,
        desk,
        urls,
        env,
        operator,
        mint,
        program,
        server,
        watcherArgs,
        watch,
        caller,
      })),
    )
  }).finally(() => {
    for (const child of children) child.kill('SIGKILL')
    return cluster.stop()
  })
  return figures
}

export const answers = ({ text }, service) =>
  until(120_000, service, async () => {
    assert.equal(await text(`${service}:echo`, { text: 'ready' }), 'ready')
    return true
  })
