/**
 * `GET /onboard`: issues a developer key to `zynd auth login` (zynd-wire.md §4.4).
 *
 * A browser receives a page that creates the key locally, so the node never sees it. Other clients (`curl -L`) are
 * redirected to the waiting program with a key that the node creates, encrypts and discards. Onboarding grants no
 * privileges: developers with their own keys are accepted too.
 */

import { requestContext } from '@rollcall/http'
import { ok, type Result } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { FastifyRequest } from 'fastify'
import { mayRegisterDeveloper } from '../api/registration-policy.ts'
import { withRegistrationLimits } from '../api/write-limits.ts'
import type { GatewayContext } from '../context.ts'
import { type DeveloperKey, makeDeveloperKey, sealKey } from '../developer-key.ts'
import { assetRoute, loadAsset } from '../pages/asset.ts'
import { type Call, type Route, route } from '../route.ts'
import { callbackUrl, type OnboardingRequest, onboardingQuery } from './onboarding-request.ts'
import { registerDeveloper } from './register-developer.ts'

export const onboardingRoutes = (): readonly Route[] => {
  const page = loadAsset('onboard.html')
  return [
    assetRoute('/pages/onboard.js', 'onboard.js'),
    route({
      id: 'showOnboarding',
      endpoint: 'GET /onboard',
      // The browser of `zynd auth login` has no token. A key alone allows nothing.
      access: 'public',
      cost: 'write',
      // Creates a private key. No other node may see it.
      served: 'local',
      // This GET has side effects, which a HEAD request must not cause.
      hasHead: false,
      query: onboardingQuery,
      docs: {
        summary: 'Create a developer key for the program that listens on callback_port of the caller',
        description:
          'Browsers receive a page that creates the key. Other clients are redirected to http://127.0.0.1:{callback_port}/callback with state, developer_id and private_key_enc. private_key_enc is the base64 of nonce (12 bytes), ciphertext and tag (16). AES-256-GCM with the key SHA-256(state) encrypts the base64 text of the 64-byte key: seed and public key.',
        tag: 'developers',
        responses: { 200: Type.String(), 302: Type.Null() },
      },
      handler: (call) => (call.query === 'page' ? page(call.reply) : issueKey(call, call.query)),
    }),
  ]
}

const issueKey = async ({ context, request, reply }: Call, asked: OnboardingRequest): Promise<Result<undefined>> => {
  const { random, log } = context
  const { name, state } = asked
  const key = makeDeveloperKey(random)
  const { developerId } = key
  if (name !== '') {
    const registered = await registerByPolicy(context, request, { key, name })
    // The key is usable anyway: the first entity with its proof makes the developer known.
    if (!registered.ok)
      log.info('developer registration failed; the key is issued anyway', {
        requestId: request.id,
        reason: registered.message,
      })
  }
  const sealedKey = sealKey(key, state, random)
  key.seed.fill(0)
  log.info('developer key created for a program without a browser', { requestId: request.id, developerId })
  reply.code(302).header('location', callbackUrl(asked, { developerId, sealedKey }))
  return ok(undefined)
}

const registerByPolicy = async (
  context: GatewayContext,
  request: FastifyRequest,
  { key, name }: { readonly key: DeveloperKey; readonly name: string },
): Promise<Result<unknown>> => {
  const { developerId: id } = key
  const foreign = context.pages.denial(request.headers, 'everyone')
  if (foreign !== undefined) return foreign
  const allowed = await mayRegisterDeveloper(context, request.principal, id)
  if (!allowed.ok) return allowed
  return withRegistrationLimits(context, request, id, () =>
    registerDeveloper(context, { key, name, request: requestContext(request) }),
  )
}
