import { type RollcallClient, RollcallError } from '@rollcall/client'
import { type Invocation, signerInUse } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import { type EntityId, objectAt } from '@rollcall/protocol'
import { ENTITY_OR_OWN, findEntityToChange, signsFor } from '@rollcall/services'
import { CommandError, EXIT, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'

/** A watcher registers again whatever its source has. @throws CommandError */
const refuseIfWatched = async (client: RollcallClient, id: EntityId): Promise<void> => {
  const name = await runningWatcherOf(client, id)
  if (name === undefined) return
  throw new CommandError({
    code: 'watched',
    exit: EXIT.failed,
    message: `${id} was not deregistered, because the watcher ${name} runs, and would register it again at once`,
    remedy: `Take it out of the watcher's file, or remove its container or labels, and the watcher deregisters it. Or stop the watcher first. To stop only its calls, use \`rollcall service disable\`.`,
  })
}

const runningWatcherOf = async (client: RollcallClient, id: EntityId): Promise<string | undefined> => {
  try {
    const { observed_by: name, watcher_proof: proof } = await client.get(id)
    const { entity_id: watcher } = objectAt(proof)
    if (typeof watcher !== 'string') return undefined
    const { status, suspect } = await client.get(watcher)
    return status === 'active' && suspect !== true ? String(name) : undefined
  } catch (error) {
    // The deregistration needs no right to read, and reports by itself what is missing.
    if (error instanceof RollcallError && !error.retryable) return undefined
    throw error
  }
}

/** `rollcall deregister`: deregisters an entity, signed with the key of the entity or of its developer. */
export const deregister = (command: Command) => {
  command
    .description('deregister an entity')
    .argument('[entity]', ENTITY_OR_OWN)
    .option('--watcher [name]', 'deregister all instances of a stopped watcher with this key (default: its saved name)')
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    { watcher }: { readonly watcher?: string | true },
  ): Promise<undefined> => {
    if (watcher !== undefined) {
      if (text !== undefined) throw new UsageError('pass either an entity or --watcher.')
      await (await import('./fleet/retire.ts')).retireWatcher(terminal, connection, watcher)
      return
    }
    const signer =
      text === undefined ? nativeSigner((await connection.keyFile.read()).seed) : await signerInUse(connection)
    const id = await findEntityToChange(terminal, connection, text)
    const client = connection.client(signer)
    await refuseIfWatched(client, id)
    await terminal.change(`deregistered ${id}`, client.deregister(id, { by: signsFor(signer, id) }))
    terminal.result({ json: { entity_id: id, status: 'deregistered' }, quiet: [id], human: [`deregistered ${id}`] })
  }
}
