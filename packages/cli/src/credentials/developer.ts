/** Helpers for commands that use the current key as a developer key. */
import { DeveloperClient } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { type Fqan, type Json, parseFqan } from '@rollcall/protocol'
import { InvalidArgumentError } from 'commander'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** @throws LocalError if the key cannot be read. */
export const developerInUse = async (context: Context): Promise<DeveloperClient> => {
  const { seed } = await context.key()
  return new DeveloperClient({ ...context.clientOptions(context.registries.urls), signer: nativeSigner(seed) })
}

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
