/**
 * Registers a developer whose key this node created, in the form of Zynd's clients (S6): what they sign later, such as
 * the claim of a handle, is rejected after a native registration (M3).
 */
import type { DeveloperView, RequestContext } from '@rollcall/core'
import { canonicalJson, formatKey, type Operation, type Result, utf8 } from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import type { DeveloperKey } from '../developer-key.ts'

export const registerDeveloper = (
  { registry }: GatewayContext,
  { key, name, request }: { readonly key: DeveloperKey; readonly name: string; readonly request: RequestContext },
): Promise<Result<DeveloperView>> => {
  const text = canonicalJson({ github: '', name, profile_url: '', public_key: formatKey(key.signer.publicKey) })
  const signature = key.signer.sign(utf8(text))
  const operation: Operation = { kind: 'register_developer', form: 'zynd', by: 'developer', text, signature }
  return registry.developers.apply(key.developerId, operation, request)
}
