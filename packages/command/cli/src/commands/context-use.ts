import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { readContexts, registriesOf, savedName, writeContexts } from '../remote/named-contexts.ts'

/** `rollcall context use`: makes a context the default of all commands. */
export const contextUse = (command: Command) => {
  command.description('make a context the default of all commands').argument('<name>', 'name of the context')
  return async (context: Context, text: string): Promise<undefined> => {
    const saved = readContexts(context.environment)
    const name = savedName(saved, text)
    const urls = registriesOf(saved, name)
    writeContexts(context.environment, { ...saved, current: name })
    context.changed(`made ${name} the current context`)
    context.result({ json: { name, registries: urls }, quiet: [name], human: [`using ${name}: ${urls.join(', ')}`] })
    const { source } = context.registries
    if (source !== `context ${name}`) context.note(`${source} still takes precedence`)
  }
}
