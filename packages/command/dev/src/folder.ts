/** The folder in which the cluster keeps its data, keys and logs. */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AGENT_FOLDER, SHOP_A2A, SHOP_AGENTS } from './demo.ts'
import { OWNER_FILE } from './demo-service.ts'
import { SECRET_FILE, SERVER_IDS_FILE } from './files.ts'

/** @param isFresh also deletes what earlier runs have left. */
export const prepareFolder = (dataDir: string, isFresh: boolean): void => {
  // The folder gets private keys, and it is often inside a project of the user.
  if (mkdirSync(dataDir, { recursive: true }) !== undefined) writeFileSync(join(dataDir, '.gitignore'), '*\n')
  mkdirSync(join(dataDir, 'logs'), { recursive: true })
  if (isFresh) {
    // Other files in the folder belong to the user.
    removeMatches(
      dataDir,
      /^(?:node-\d+(?:\.removed)?|(?:cluster|watcher)\.key|(?:editor|watcher|checkout)\.token|handover)$/,
    )
    removeMatches(dataDir, AGENT_FOLDER)
    for (const file of [OWNER_FILE, SECRET_FILE, SERVER_IDS_FILE]) rmSync(join(dataDir, file), { force: true })
    removeMatches(join(dataDir, 'logs'), /^(?:node|agent|checkout)-\d+\.log$/)
    for (const name of [...SHOP_AGENTS, SHOP_A2A]) rmSync(join(dataDir, 'logs', `${name}.log`), { force: true })
  }
}

function removeMatches(folder: string, pattern: RegExp): void {
  for (const name of readdirSync(folder)) if (pattern.test(name)) rmSync(join(folder, name), { recursive: true })
}
