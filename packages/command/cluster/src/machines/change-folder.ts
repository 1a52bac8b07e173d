/** What `cluster rekey` and `cluster remove` change in the folder of a cluster. */
import { existsSync } from 'node:fs'
import { copyFile, mkdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ADMIN_TOKEN_FILE, MACHINES_FILE, type Machine, readMachines, saveMachines } from '@rollcall/connection'
import { CLUSTER_KEY_FILE } from '@rollcall/data'
import { writeUserFile } from '@rollcall/identity/node'
import { equalBytes } from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { invitationOf } from './admit.ts'
import { leaveContext } from './own-context.ts'

/** Has what a new key has replaced, because the nodes know nothing else until they are updated. */
const EARLIER = 'before-new-key'

export const wayBack = (folder: string): string =>
  `To take the new key back before any machine has it, copy the files in ${join(folder, EARLIER)} into ${folder}, and run \`rollcall cluster init ${folder}\`. Otherwise delete them.`

/** Returns the path of the key. @param retired the key that the nodes have. @throws UsageError if the folder is not theirs. */
export const replaceKey = async (folder: string, text: string, retired: Uint8Array): Promise<string> => {
  const [first] = readMachines(folder)?.machines ?? []
  if (first === undefined || !equalBytes(invitationOf(first).clusterKey, retired))
    throw new UsageError(
      `${folder} is the folder of another cluster, or has a new key that its machines have yet to get. ${wayBack(folder)}`,
    )
  const earlier = join(folder, EARLIER)
  await rm(earlier, { recursive: true, force: true })
  await mkdir(earlier, { mode: 0o700 })
  for (const name of [CLUSTER_KEY_FILE, ADMIN_TOKEN_FILE, MACHINES_FILE])
    if (existsSync(join(folder, name))) await copyFile(join(folder, name), join(earlier, name))
  const path = join(folder, CLUSTER_KEY_FILE)
  writeUserFile(path, text, { isSecret: true })
  return path
}

/** Call it once the cluster has removed the node. */
export const dropMachine = async (terminal: Terminal, path: string, gone: Machine): Promise<void> => {
  const folder = resolve(path)
  const before = readMachines(folder)
  if (before === undefined) return
  saveMachines(folder, { ...before, machines: before.machines.filter(({ nodeId }) => nodeId !== gone.nodeId) })
  await rm(join(folder, gone.name), { recursive: true, force: true })
  leaveContext(terminal, folder, gone)
}
