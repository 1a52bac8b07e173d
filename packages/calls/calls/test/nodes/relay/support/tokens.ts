/** Tokens of the cluster, signed with its key file. */
import { randomBytes } from 'node:crypto'
import { RollcallClient } from '@rollcall/client'
import type { Config } from '@rollcall/node'
import { type DeveloperId, hashOfToken, type Scope, tokenIdOf } from '@rollcall/protocol'
import { decide } from '../../../../../../../test/access/sign-decision.ts'

export const idOfToken = (token: string): string => tokenIdOf(hashOfToken(token))

/** `config` names the cluster key. Other nodes learn of a token a moment later. */
export const tokensAt = (url: string, config: Config) => {
  const submit = async (decision: Omit<Parameters<typeof decide>[1], 'nowMs' | 'subjects'>) =>
    new RollcallClient({ registries: [url] }).decide(
      await decide(config, { ...decision, subjects: [], nowMs: Date.now() }),
    )
  return {
    async mint(scopes: readonly Scope[], teams: readonly DeveloperId[] = []): Promise<string> {
      const token = `rcc_${randomBytes(32).toString('base64url')}`
      await submit({
        kind: 'grant',
        grant: { scopes, teams, sha256: hashOfToken(token), note: '', expiresAtMs: undefined },
      })
      return token
    },
    revoke: (token: string) => submit({ kind: 'revoke', tokenId: idOfToken(token) }),
  }
}
