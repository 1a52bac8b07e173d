/** Writes the folder with which a team starts its watcher on a machine that has Docker. */
import { existsSync, readdirSync } from 'node:fs'
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CA_FILE, type Connection } from '@rollcall/connection'
import { writeSecretFile } from '@rollcall/identity/node'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { ownImage, writeImage } from './image.ts'
import { SERVICES_YAML, watcherCompose } from './templates.ts'

/**
 * Does all that can fail before the token exists, and returns the function that writes the folder.
 * @throws UsageError if the folder is in use.
 */
export const prepareWatcherFolder = async (
  terminal: Terminal,
  connection: Connection,
  folder: string,
  team: string,
): Promise<(token: string) => Promise<void>> => {
  if (existsSync(folder) && readdirSync(folder).length > 0)
    throw new UsageError(`${folder} is not empty; pass a new folder as --compose.`)
  const image = await terminal.progress('packing the program', ownImage())
  const ca = connection.savedCluster?.ca
  return async (token) => {
    const config = join(folder, 'config')
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await writeSecretFile(join(folder, 'secrets.env'), `ROLLCALL_TOKEN=${token}\n`)
    await mkdir(config)
    // The watcher runs as a user of its own.
    await chmod(config, 0o755)
    for (const [name, text] of Object.entries({ 'services.yaml': SERVICES_YAML, ...(ca && { [CA_FILE]: ca }) })) {
      await writeFile(join(config, name), text)
      await chmod(join(config, name), 0o644)
    }
    await writeImage(folder, image)
    await writeFile(
      join(folder, 'docker-compose.yml'),
      watcherCompose(team, image, connection.registries.urls, ca !== undefined),
    )
  }
}
