import { type Invocation, registrationToken, withTokenOption } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { entityKey } from './entity-key.ts'
import { type ProfileOptions, profileFields, withProfileOptions } from './profile-options.ts'

/** `rollcall register`: registers the entity of the current key. */
export const register = (command: Command) => {
  withTokenOption(
    withProfileOptions(command.description('register the entity of the current key; creates a missing key')),
  )
  return async ({ terminal, connection }: Invocation, options: ProfileOptions): Promise<undefined> => {
    const fields = profileFields(options)
    if (fields.name === undefined || fields.entity_url === undefined) {
      throw new UsageError('a registration requires --name and --url.')
    }
    const { urls } = connection.registries
    const token = registrationToken(connection)
    const { pair, developerProof } = await entityKey(terminal, connection, options)
    const entity = await terminal.progress(
      'registering',
      terminal.change(
        `registered ${fields.name}`,
        connection.clientOf(urls, nativeSigner(pair.seed)).register(fields, {
          ...(options.type === undefined ? {} : { type: options.type }),
          ...(developerProof === undefined ? {} : { developerProof }),
          ...token,
        }),
      ),
    )
    terminal.result({
      json: entity,
      quiet: [entity.entity_id],
      human: [
        `registered ${fields.name} as ${entity.entity_id}; it is inactive until its first heartbeat (rollcall run)`,
      ],
    })
  }
}
