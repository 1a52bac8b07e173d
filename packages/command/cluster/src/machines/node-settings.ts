/** Checks the file with the settings of all nodes, and tells Compose when a change of it needs a restart. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { loadConfig, RELOADED_SETTINGS, type SettingKey } from '@rollcall/node/config'
import { compareText } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'

/** The Compose file of a machine sets these as variables, which override the file. */
const SET_BY_COMPOSE: readonly SettingKey[] = [
  'node.name',
  'node.address',
  'node.data_dir',
  'node.backup_dir',
  'mesh.cluster_key_file',
  'http.listen',
]

/**
 * Returns a fingerprint of the settings that a node reads only at its start.
 * @throws UsageError for a mistake, which would otherwise show only when the nodes no longer start, or never.
 */
export const fingerprintOfSettings = (path: string): string => {
  const loaded = loadConfig(existsSync(path) ? { config: path } : {}, {})
  if (!loaded.ok) throw new UsageError(loaded.problems.join(' '))
  const ignored = SET_BY_COMPOSE.filter((key) => loaded.inFile.has(key))
  if (ignored.length > 0)
    throw new UsageError(
      `${ignored.join(' and ')} in ${path} would have no effect, because the Compose file of each machine sets that. Delete it, and use docker-compose.override.yml at the machine instead.`,
    )
  const needRestart = [...loaded.inFile].filter(([key]) => !RELOADED_SETTINGS.includes(key))
  const text = JSON.stringify(needRestart.sort(([one], [other]) => compareText(one, other)))
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}
