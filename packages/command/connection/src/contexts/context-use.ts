import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { readContexts, registriesOf, savedName, writeContexts } from '../nodes/named-contexts.ts'

/** `rollcall context use`: makes a context the default of all commands. */
export const contextUse = (command: Command) => {
  command.description('make a context the default of all commands').argument('<name>', 'name of the context')
  return async ({ terminal, connection }: Invocation, text: string): Promise<undefined> => {
    const saved = readContexts(terminal.environment)
    const name = savedName(saved, text)
    const urls = registriesOf(saved, name)
    writeContexts(terminal.environment, { ...saved, current: name })
    terminal.changed(`made ${name} the current context`)
    terminal.result({ json: { name, registries: urls }, quiet: [name], human: [`using ${name}: ${urls.join(', ')}`] })
    const { source } = connection.registries
    if (source !== `context ${name}`) terminal.note(`${source} still takes precedence`)
  }
}
