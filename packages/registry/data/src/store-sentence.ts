import type { StoreError } from '@rollcall/core'

/** Says why a store cannot be opened, and what to do. */
export const storeSentence = (error: StoreError, dataDir: string): string => {
  switch (error.code) {
    case 'locked':
      return `data directory ${dataDir} is in use by another node. Stop that node or choose another directory with --data.`
    case 'too_new':
      return `a newer version of rollcall wrote the store in ${dataDir}. Run that version or choose another data directory.`
    case 'corrupt':
      return `the store in ${dataDir} is damaged (${error.message}). Move it away: the node restores its entries from the other nodes. Without other nodes, restore a backup with --force.`
    default:
      if (/no space left/i.test(error.message)) return `the disk of ${dataDir} is full. Free some space, and try again.`
      return error.message.startsWith('cannot open')
        ? error.message
        : `cannot open the store in ${dataDir}: ${error.message}`
  }
}
