/** Files of `rollcall dev` that other commands point to. */
import { join } from 'node:path'

export const DEFAULT_DATA = '.data/cluster'

export type Holder = 'watcher' | 'editor'

export const tokenFileOf = (dataDir: string, holder: Holder): string => join(dataDir, `${holder}.token`)
