import { join } from 'node:path'

export const DEFAULT_DATA = '.data/cluster'

export const SERVER_IDS_FILE = 'imported-names.json'

export const TEAM = 'dev'

export type Holder = 'watcher' | 'editor' | 'checkout'

export const tokenFileOf = (dataDir: string, holder: Holder): string => join(dataDir, `${holder}.token`)

/** Of the service whose instances the demo runs. */
export const SECRET_FILE = 'checkout.secret'
