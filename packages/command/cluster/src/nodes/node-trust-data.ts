import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type DataOptions, dataFolder, type Invocation, withDataOptions } from '@rollcall/connection'
import { trustData } from '@rollcall/data/files'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall node trust-data`: ends the wait of a node with old data (S4e). It needs no token, because that node accepts none. */
export const nodeTrustData = (
  command: Command,
): ((invocation: Invocation, options: DataOptions) => Promise<undefined>) => {
  withDataOptions(
    command.description('let a node that was down for over an hour serve its data, although no other node answers'),
  )
  return async ({ terminal }, options) => {
    const folder = await dataFolder(terminal, options)
    if (!existsSync(join(folder, 'store')))
      throw new UsageError(`${folder} has no data of a node; name its data directory with --data.`)
    await trustData(folder)
    terminal.result({
      json: { data_dir: folder },
      quiet: [folder],
      human: [`the node in ${folder} goes on without the others within seconds, or at its next start`],
    })
    terminal.warn(
      'until it reaches another node, it accepts the tokens that were revoked while it was down, and follows its old rules',
    )
  }
}
