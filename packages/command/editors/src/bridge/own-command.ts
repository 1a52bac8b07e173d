/** How to start this program from anywhere. Its name would not do: editors have another PATH, and `rollcall` on npm is not ours. */
import { realpathSync } from 'node:fs'
import type { ChosenRegistries } from '@rollcall/connection'
import { shellQuote } from '@rollcall/terminal'

/** Homebrew deletes the folder of a version with the next upgrade, and keeps a link to the present one. */
export const ownNode = (): string => process.execPath.replace(/\/Cellar\/([^/]+)\/[^/]+\//, '/opt/$1/')

export const ownScript = (): string => realpathSync(process.argv[1] ?? '')

/** A context stays a name, so that nodes which are added to it later count too. */
export const clusterOptions = ({ urls, context }: ChosenRegistries): readonly string[] =>
  context === undefined ? urls.flatMap((url) => ['--registry', url]) : ['--context', context]

/** Returns a line for a person to type. */
export const ownCommandLine = (words: readonly string[], registries: ChosenRegistries): string =>
  ['node', ...[ownScript(), ...words, ...clusterOptions(registries)].map(shellQuote)].join(' ')
