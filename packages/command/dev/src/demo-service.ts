/** Creates the service whose instances `rollcall dev` runs. */
import { join } from 'node:path'
import { DeveloperClient, RollcallError } from '@rollcall/client'
import {
  generateSeed,
  keyPairOf,
  nativeSigner,
  readKeyFile,
  writeKeyFile,
  writeUserFile,
} from '@rollcall/identity/node'
import { CommandError, EXIT } from '@rollcall/terminal'
import { SECRET_FILE } from './files.ts'

export const DEMO_HANDLE = 'demo'
export const DEMO_SERVICE = 'checkout'
export const OWNER_FILE = 'owner.key'

/**
 * Writes a secret of the demo service to its file in `dataDir`, and returns it. It ends the instances of earlier runs.
 * @param tokenOfOwner makes a team of the owner, once its key exists.
 */
export const createDemoService = async (
  dataDir: string,
  registries: readonly string[],
  tokenOfOwner: () => Promise<string>,
): Promise<string> => {
  const signer = nativeSigner(await ownerSeed(join(dataDir, OWNER_FILE)))
  const owner = new DeveloperClient({ registries, signer, token: await tokenOfOwner() })
  const created = await owner.createService(DEMO_SERVICE).catch(ignore('already_registered'))
  const { secret } = created ?? (await owner.rotateService(DEMO_SERVICE, { overlapMs: 0 }))
  writeUserFile(join(dataDir, SECRET_FILE), `${secret}\n`, { isSecret: true })
  return secret
}

/** Returns a handler of rejections that lets those with these codes pass. */
export const ignore =
  (...codes: readonly string[]) =>
  (error: unknown): undefined => {
    if (!(error instanceof RollcallError) || !codes.includes(error.code)) throw error
    return undefined
  }

const ownerSeed = async (path: string): Promise<Uint8Array> => {
  const stored = await readKeyFile(path)
  if (stored.ok) return stored.value.seed
  const seed = generateSeed()
  const written = stored.code === 'not_found' ? await writeKeyFile(path, keyPairOf(seed)) : stored
  if (!written.ok) throw new CommandError({ code: 'start_failed', exit: EXIT.failed, message: written.message })
  return seed
}
