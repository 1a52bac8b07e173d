/** Helpers for commands that use the current key as a developer key. */
import { DeveloperClient, type Team } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { type Fqan, type Json, parseFqan, type Signer } from '@rollcall/protocol'
import { facts } from '@rollcall/terminal'
import { InvalidArgumentError } from 'commander'
import type { Connection } from '../connection.ts'

/** @throws LocalError if the key cannot be read. */
export const developerInUse = async (connection: Connection): Promise<DeveloperClient> => {
  const signer = await signerInUse(connection)
  return new DeveloperClient({ ...connection.clientOptions(connection.registries.urls), signer })
}

/** Returns the team of the token, unless the user has named a key file. */
export const teamInUse = (connection: Connection): Team | undefined =>
  connection.keyFile.isChosen ? undefined : connection.team

/** @throws LocalError if the key cannot be read. */
export const signerInUse = async (connection: Connection): Promise<Signer> =>
  teamInUse(connection)?.signer ?? nativeSigner((await connection.keyFile.read()).seed)

/** Parses a full name such as `registry/handle/name` or `handle/name`. */
export const fullName = (text: string): Fqan => {
  const fqan = parseFqan(text)
  if (fqan === undefined) throw new InvalidArgumentError('Expected handle/name or registry/handle/name.')
  return fqan
}

/** Formats the text and number fields of an answer. Other fields appear only with --json. */
export const answerFacts = (answer: Readonly<Record<string, Json | undefined>>): readonly string[] =>
  facts(
    Object.entries(answer).flatMap(([name, value]) =>
      typeof value === 'string' || typeof value === 'number'
        ? [[name.replaceAll('_', ' '), String(value)] as const]
        : [],
    ),
  )
