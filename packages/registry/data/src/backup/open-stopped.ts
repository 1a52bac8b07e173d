import { join } from 'node:path'
import { StoreError } from '@rollcall/core'
import { StoreView } from '@rollcall/store-level'
import { currentFolder } from '../migration/migrate.ts'
import { storeSentence } from '../store-sentence.ts'
import { BackupError } from './backup-error.ts'

/**
 * Passes the store of a stopped node to `read`, or undefined if it has none. Never changes the store.
 * @throws BackupError `in_use` if the node is running, `damaged`, `too_new`.
 */
export const readStopped = async <T>(
  dataDir: string,
  read: (view: StoreView | undefined) => Promise<T>,
): Promise<T> => {
  try {
    const view = await StoreView.open(currentFolder(join(dataDir, 'store')))
    return await read(view).finally(() => view?.close())
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    const options = { cause: error }
    if (error.code === 'locked')
      throw new BackupError('in_use', `a node is running on ${dataDir}; stop it first`, options)
    if (error.code === 'corrupt') throw new BackupError('damaged', storeSentence(error, dataDir), options)
    if (error.code === 'too_new') throw new BackupError('too_new', storeSentence(error, dataDir), options)
    throw new Error(storeSentence(error, dataDir), options)
  }
}
