import type { Invocation } from '@rollcall/connection'
import type { Command } from 'commander'
import type { ImportOptions } from '../import/import.ts'

/** `rollcall import`: adds the services of other programs' files to the file of `rollcall run --file`. */
export const importFiles = (command: Command) => {
  command
    .description(
      'write a file for `run --file` from MCP configurations, server.json, Consul services and agent cards of A2A, the protocol for giving tasks to agents',
    )
    .argument('<file...>', 'files to read; no secret is copied')
    .option('--out <file>', 'file to create or add to, or - for standard output', 'services.yaml')
    .option('--start', 'start each local MCP server once to read its tools, without asking')
  return async ({ terminal }: Invocation, files: readonly string[], options: ImportOptions): Promise<undefined> => {
    await (await import('../import/import.ts')).importToFile(terminal, files, options)
  }
}
