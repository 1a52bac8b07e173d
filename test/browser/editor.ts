/** The part of an MCP client that logs in. */
import type { OAuthClientProvider } from '@modelcontextprotocol/client'

/** Keeps in memory what an editor would keep on disk. Without `client`, it registers itself at the issuer. */
export const editor = (
  redirectUrl: string,
  open: (url: URL) => void,
  client?: { readonly client_id: string; readonly issuer: string },
): OAuthClientProvider => {
  const kept: Record<string, never> = {}
  const keep = (name: string) => (value: unknown) => void Object.assign(kept, { [name]: value })
  return {
    redirectUrl,
    clientMetadata: { redirect_uris: [redirectUrl], token_endpoint_auth_method: 'none' },
    clientInformation: () => client ?? kept.client,
    saveClientInformation: keep('client'),
    tokens: () => kept.tokens,
    saveTokens: keep('tokens'),
    codeVerifier: () => kept.verifier ?? '',
    saveCodeVerifier: keep('verifier'),
    discoveryState: () => kept.discovery,
    saveDiscoveryState: keep('discovery'),
    redirectToAuthorization: open,
  }
}
