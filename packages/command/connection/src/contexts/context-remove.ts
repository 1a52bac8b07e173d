import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { readContexts, registriesOf, savedName, writeContexts } from '../nodes/named-contexts.ts'

/** `rollcall context remove`: removes a saved context. Without a current one, commands use the default registry. */
export const contextRemove = (command: Command) => {
  command.description('remove a saved context').argument('<name>', 'name of the context')
  return async ({ terminal }: Invocation, text: string): Promise<undefined> => {
    const { current, clusters } = readContexts(terminal.environment)
    const name = savedName({ current, clusters }, text)
    registriesOf({ current, clusters }, name)
    writeContexts(terminal.environment, {
      current: current === name ? undefined : current,
      clusters: new Map([...clusters].filter(([other]) => other !== name)),
    })
    terminal.changed(`removed the context ${name}`)
    terminal.result({ json: { name, removed: true }, quiet: [name], human: [`removed ${name}`] })
  }
}
