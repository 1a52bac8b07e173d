/** Nodes remember their peers, so a cluster that starts with fewer nodes than before would wait for the others for good. */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { RollcallClient } from '@rollcall/client'
import type { DevTeam } from './team.ts'

/** Removes the nodes of an earlier start that this one lacks, and returns their names. */
export const removeFormerNodes = async (
  team: DevTeam,
  dataDir: string,
  url: string,
  names: readonly string[],
): Promise<readonly string[]> => {
  const { nodes } = await new RollcallClient({ registries: [url] }).cluster()
  const former = nodes.filter(
    ({ name, self }) =>
      self !== true && !names.includes(name) && /^node-\d+$/.test(name) && existsSync(join(dataDir, name)),
  )
  for (const { name, node_id: id } of former) {
    await team.removeNode(id)
    // A removed node cannot return, so a later start with more nodes needs a new one in its place.
    const aside = join(dataDir, `${name}.removed`)
    rmSync(aside, { recursive: true, force: true })
    renameSync(join(dataDir, name), aside)
  }
  return former.map(({ name }) => name)
}
