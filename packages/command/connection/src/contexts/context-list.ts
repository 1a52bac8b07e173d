import { table } from '@rollcall/terminal'
import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { readContexts } from '../nodes/named-contexts.ts'

/** `rollcall context list`: lists the saved contexts and marks the current one. */
export const contextList = (command: Command) => {
  command.alias('ls').description('list the saved contexts')
  return async ({ terminal }: Invocation): Promise<undefined> => {
    const { current, clusters } = readContexts(terminal.environment)
    const contexts = [...clusters].map(([name, { urls }]) => ({ name, current: name === current, registries: urls }))
    const rows = contexts.map((one) => [one.current ? '*' : '', one.name, one.registries.join(', ')])
    terminal.result({
      json: contexts,
      quiet: contexts.map(({ name }) => name),
      human: rows.length === 0 ? ['no contexts'] : table(['', 'NAME', 'REGISTRIES'], rows),
    })
  }
}
