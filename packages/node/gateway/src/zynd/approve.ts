/**
 * `POST /v1/admin/developers/approve`: creates and registers a key for a developer that the operator's own web page has
 * approved. The key is encrypted for the program that waits for it (zynd-wire.md §4.4).
 */

import { field, inBody, requestContext } from '@rollcall/http'
import { formatKey, LIMITS, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { makeDeveloperKey, sealKey } from '../developer-key.ts'
import { type Route, route } from '../route.ts'
import { LOGIN_STATE } from './onboarding-request.ts'
import { registerDeveloper } from './register-developer.ts'

const ApprovedSchema = Type.Object({
  developer_id: Type.String(),
  public_key: Type.String(),
  private_key_enc: Type.String({ description: 'Encrypted key in the format of GET /onboard.' }),
})

export const approveRoutes: readonly Route[] = [
  route({
    id: 'approveDeveloper',
    endpoint: 'POST /v1/admin/developers/approve',
    access: 'admin',
    cost: 'write',
    served: 'local',
    body: inBody({
      name: field.text(LIMITS.nameCharsMax),
      state: LOGIN_STATE,
      callback_port: field.ignored(Type.Integer()),
      metadata: field.ignored(Type.Unknown()),
    }),
    docs: {
      summary: 'Create and register a developer key',
      description:
        'Requires an admin token in Authorization: Bearer. The key is encrypted under the state and not stored.',
      tag: 'developers',
      responses: { 201: ApprovedSchema },
    },
    handler: async ({ context, request, body: { name, state } }) => {
      const key = makeDeveloperKey(context.random)
      const registered = await registerDeveloper(context, { key, name, request: requestContext(request) })
      if (!registered.ok) return registered
      const private_key_enc = sealKey(key, state, context.random)
      key.seed.fill(0)
      context.log.info('developer approved by an admin', { requestId: request.id, developerId: key.developerId })
      return ok({ developer_id: key.developerId, public_key: formatKey(key.signer.publicKey), private_key_enc })
    },
  }),
]
