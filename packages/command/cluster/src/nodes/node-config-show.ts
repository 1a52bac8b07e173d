import type { Invocation } from '@rollcall/connection'
import type { NodeOptions } from '@rollcall/node'
import { EXIT, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { reportProblems } from './node-check.ts'
import { withNodeOptions } from './node-start.ts'

/** `rollcall node config show`: prints every setting with its value and source. Masks possible secrets. */
export const nodeConfigShow = (command: Command) => {
  withNodeOptions(command.description('show every setting with its value and source'))
  return async ({ terminal }: Invocation, options: NodeOptions): Promise<number> => {
    const { loadConfig, shownSettings } = await import('@rollcall/node/config')
    const loaded = loadConfig(options, terminal.environment)
    if (!loaded.ok) return reportProblems(terminal, loaded.problems)
    const settings = shownSettings(loaded)
    terminal.result({
      json: settings,
      quiet: settings.map(({ key, value }) => `${key}=${value}`),
      human: table(
        ['SETTING', 'VALUE', 'SOURCE'],
        settings.map(({ key, value, source }) => [key, value, source]),
      ),
    })
    for (const warning of loaded.warnings) terminal.warn(warning)
    return EXIT.ok
  }
}
