/** Helpers for commands that use the current key as a developer key. */
import { DeveloperClient, type Team } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { type Fqan, type Json, parseFqan, type Signer } from '@rollcall/protocol'
import { InvalidArgumentError } from 'commander'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** @throws LocalError if the key cannot be read. */
export const developerInUse = async (context: Context): Promise<DeveloperClient> => {
  const signer = await signerInUse(context)
  return new DeveloperClient({ ...context.clientOptions(context.registries.urls), signer })
}

/** Returns the team of the token, unless the user has named a key file. */
export const teamInUse = (context: Context): Team | undefined => (context.hasChosenKey ? undefined : context.team)

/** @throws LocalError if the key cannot be read. */
export const signerInUse = async (context: Context): Promise<Signer> =>
  teamInUse(context)?.signer ?? nativeSigner((await context.key()).seed)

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
