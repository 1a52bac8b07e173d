import { nativeSigner } from '@rollcall/identity/node'
import type { Command } from 'commander'
import { type ProfileOptions, profileFields, withProfileOptions } from '../agent/profile-options.ts'
import { registrationToken, withTokenOption } from '../credentials/admin-token.ts'
import { entityKey } from '../credentials/entity-key.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

/** `rollcall register`: registers the entity of the current key. */
export const register = (command: Command) => {
  withTokenOption(
    withProfileOptions(command.description('register the entity of the current key; creates a missing key')),
  )
  return async (context: Context, options: ProfileOptions): Promise<undefined> => {
    const fields = profileFields(options)
    if (fields.name === undefined || fields.entity_url === undefined) {
      throw new UsageError('a registration requires --name and --url.')
    }
    const { urls } = context.registries
    const token = registrationToken(context)
    const { pair, developerProof } = await entityKey(context, options)
    const entity = await context.progress(
      'registering',
      context.change(
        `registered ${fields.name}`,
        context.clientOf(urls, nativeSigner(pair.seed)).register(fields, {
          ...(options.type === undefined ? {} : { type: options.type }),
          ...(developerProof === undefined ? {} : { developerProof }),
          ...token,
        }),
      ),
    )
    context.result({
      json: entity,
      quiet: [entity.entity_id],
      human: [
        `registered ${fields.name} as ${entity.entity_id}; it is inactive until its first heartbeat (rollcall run)`,
      ],
    })
  }
}
