/** Asks a node where and how people log in. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { isJsonObject, type JsonObject, objectAt, textsIn } from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'
import type { IssuerClient } from '../credentials/login-file.ts'

export interface Provider {
  readonly client: IssuerClient
  /** For the request that starts a login, with its `scope`. */
  readonly parameters: Readonly<Record<string, string>>
  /** Of the redirect URI, if the operator has published one. */
  readonly port: number | undefined
}

/** @throws CommandError if the node has no issuer, or if nobody names a client id. */
export const providerOf = async (
  node: RollcallClient,
  chosenId: string | undefined,
  signal: AbortSignal,
): Promise<Provider> => {
  const { provider: published, editor } = await node.read('/v1/login', { signal })
  const { client_id: editorId, port } = objectAt(editor)
  const provider = isJsonObject(published) ? published : await fromMetadata(node, signal)
  const [issuer, clientId] = [String(provider.issuer), chosenId || provider.client_id || editorId]
  if (typeof clientId !== 'string')
    throw unavailable(
      `${node.registry} names no client id for its issuer ${issuer}; pass --client-id, or ask its operator to set access.dashboard_client_id`,
    )
  const pairs = Object.entries(isJsonObject(provider.parameters) ? provider.parameters : {})
  const parameters = Object.fromEntries(pairs.map(([name, value]) => [name, String(value)]))
  return {
    client: {
      issuer,
      clientId,
      tokenKind: provider.token === 'id' ? 'id' : 'access',
      resource: parameters.resource || undefined,
    },
    parameters: { ...parameters, scope: [...new Set(['openid', 'profile', ...textsIn(provider.scopes)])].join(' ') },
    port: typeof port === 'number' ? port : undefined,
  }
}

/** A node without a client id tells only MCP clients of its issuer. */
const fromMetadata = async (node: RollcallClient, signal: AbortSignal): Promise<JsonObject> => {
  const metadata = await node.read('/.well-known/oauth-protected-resource/mcp', { signal }).catch((error: unknown) => {
    if (error instanceof RollcallError && error.http === 404) return undefined
    throw error
  })
  const [issuer] = textsIn(metadata?.authorization_servers)
  if (issuer !== undefined) return { issuer, scopes: textsIn(metadata?.scopes_supported) }
  throw unavailable(
    `${node.registry} has no issuer to log in at; use a token from \`rollcall team token\`, or ask its operator to set access.issuers`,
  )
}

const unavailable = (message: string): CommandError =>
  new CommandError({ code: 'feature_unavailable', exit: EXIT.rejected, message })
