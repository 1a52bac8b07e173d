/** Helpers for tests of complete nodes: temporary directories, free ports, polling. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type Config, ConfigError, loadConfig, type NodeOptions } from '@rollcall/node'
import { withOpenAccess } from '@rollcall/testkit'

const root = mkdtempSync(join(tmpdir(), 'rollcall-node-'))
let folders = 0

export const newFolder = (): string => join(root, String(folders++))
export const removeFolders = (): void => rmSync(root, { recursive: true, force: true })

/** Default cluster of test nodes. */
const clusterKey = `mesh.cluster_key_file=${join(root, 'cluster.key')}`

/** Configuration of a quiet node in `folder` on free ports, with additional settings. */
export const optionsIn = (folder: string, ...set: string[]): NodeOptions => ({
  name: 'tested',
  data: folder,
  http: '127.0.0.1:0',
  mesh: '/ip4/127.0.0.1/tcp/0/ws',
  set: withOpenAccess(['log.level=error', clusterKey, ...set]),
})

export const configIn = (folder: string, ...set: string[]): Config => {
  const loaded = loadConfig(optionsIn(folder, ...set), {})
  if (!loaded.ok) throw new ConfigError(loaded.problems)
  return loaded.config
}

const DEADLINE_MS = 60_000
const POLL_MS = 20

/** Polls until `read` returns a value. Rejects after a minute with `what`. */
export const until = async <T>(what: string, look: () => T | undefined | Promise<T | undefined>): Promise<T> => {
  const deadlineMs = performance.now() + DEADLINE_MS
  for (;;) {
    const found = await look()
    if (found !== undefined) return found
    if (performance.now() > deadlineMs) throw new Error(`not within a minute: ${what}`)
    await pause(POLL_MS)
  }
}

export const readJson = async (url: string): Promise<Record<string, unknown>> => {
  const body: unknown = await (await fetch(url)).json()
  if (typeof body !== 'object' || body === null) throw new Error(`expected a JSON object from ${url}`)
  return { ...body }
}
