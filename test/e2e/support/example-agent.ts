/** Runs an agent of docs/examples against a cluster, and checks its status on every node. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { readKeyFile } from '@rollcall/identity/node'
import { entityIdOf } from '@rollcall/protocol'
import { stageProgram } from '../../../scripts/pack/program.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { freePort } from './free-port.ts'
import type { Cluster } from './node-process.ts'
import { until, within } from './wait.ts'

/** Puts the package `rollcall` into a folder of the checkout, whose dependencies it then finds. */
export const installPackage = async (folder: string): Promise<void> => {
  const target = join(folder, 'node_modules/rollcall')
  await mkdir(target, { recursive: true })
  // Otherwise the name would mean the checkout itself.
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }\n')
  const bundled = process.env.ROLLCALL_TEST_PROGRAM
  if (bundled === undefined) return stageProgram(target)
  // The test run has built the same package.
  const filter = (path: string): boolean => !['node_modules', '.cache'].includes(basename(path))
  await cp(dirname(dirname(bundled)), target, { recursive: true, filter })
}

/** Copies files of docs/examples to `folder`, with the addresses of this cluster and a free port for the agent. */
export const copyExample = async (cluster: Cluster, folder: string, ...files: readonly string[]): Promise<void> => {
  if (files.some((file) => file.endsWith('.ts'))) await installPackage(folder)
  const port = String(await freePort())
  for (const file of files) {
    const text = await readFile(join(repoRoot, 'docs/examples', file), 'utf8')
    await writeFile(join(folder, basename(file)), withAddresses(cluster, text).replaceAll('5000', port))
  }
}

/** Replaces the addresses in documents with those of this cluster. */
export const withAddresses = (cluster: Cluster, text: string): string =>
  text.replaceAll('http://127.0.0.1:8081', cluster.node(0).url).replaceAll('http://127.0.0.1:8082', cluster.node(1).url)

/** Starts the agent, waits until every node shows it as active, stops it, and expects it to be inactive at once. */
export const checkAgent = async (
  cluster: Cluster,
  folder: string,
  command: readonly [string, ...string[]],
): Promise<void> => {
  const [file, ...args] = command
  const child = spawn(file, args, { cwd: folder })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)))
  try {
    const key = await until(30_000, 'the key file', async () => {
      const found = await readKeyFile(join(folder, 'weather.json'))
      return found.ok && found.value
    })
    const path = `/v1/entities/${entityIdOf('agent', key.value.publicKey)}?consistency=local`
    const show = async (node: number) => (await fetch(cluster.node(node).url + path)).json()
    const all = (status: string) =>
      Promise.all(
        cluster.nodes.map((_, node) => until(5_000, status, async () => (await show(node)).status === status)),
      )
    await all('active')
    assert.equal(await (await fetch((await show(2)).entity_url)).text(), 'Sunny\n')

    const exited = once(child, 'exit')
    child.kill('SIGTERM')
    // The default threshold is 300 s, so only the goodbye can make the agent inactive now.
    await all('inactive')
    await within(5_000, 'the end of the agent', exited)
    assert.equal(child.exitCode, 0)
  } catch (error) {
    throw new Error(`${String(error)}\n${output}`, { cause: error })
  } finally {
    child.kill('SIGKILL')
  }
}
