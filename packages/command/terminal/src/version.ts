import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** Both in a checkout and in the bundle, this file is one level below it. */
export const PACKAGE_FOLDER: string = fileURLToPath(new URL('..', import.meta.url))

const { version }: { version: string } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'))

/** Version of the command. Also sent to nodes. */
export const VERSION = version
