/** `rollcall deregister --watcher`. */
import { hostname } from 'node:os'
import type { Connection } from '@rollcall/connection'
import { CommandError, EXIT, type Terminal, UsageError } from '@rollcall/terminal'
import { retire, savedNames, watcherName } from '@rollcall/watcher/command'
import { watcherTokens } from './tokens.ts'

/** @param given true for the watcher whose name is saved beside the key. */
export const retireWatcher = async (
  terminal: Terminal,
  connection: Connection,
  given: string | true,
): Promise<void> => {
  const { seed } = await connection.keyFile.read()
  const name = given === true ? await savedName(connection) : watcherName(given, '--watcher')
  const { registry, teams } = watcherTokens(connection)
  const ids = await terminal.change(
    `deregistered instances of the watcher ${name}`,
    retire(registry, { seed, name }, teams),
    (all) => all.length > 0,
  )
  if (ids.length === 0) {
    const message = `no instance has the watcher ${name} and this key; without its key, use \`rollcall remove --watcher\``
    throw new CommandError({ code: 'not_found', exit: EXIT.notFound, message })
  }
  terminal.result({
    json: { watcher: name, deregistered: ids },
    quiet: ids,
    human: [`deregistered ${ids.length} ${ids.length === 1 ? 'instance' : 'instances'} of the watcher ${name}`],
  })
}

const savedName = async (connection: Connection): Promise<string> => {
  const [name = hostname(), ...others] = await savedNames(connection.keyFile.path)
  if (others.length === 0) return name
  throw new UsageError(`several watchers have this key; give --watcher one of ${[name, ...others].join(', ')}.`)
}
