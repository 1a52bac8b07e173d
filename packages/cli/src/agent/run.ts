/** `rollcall run` for one entity: turns the options into a target, and the end of the loop into an exit code. */
import { RollcallError } from '@rollcall/client'
import { entityIdOf } from '@rollcall/protocol'
import { Wrapper } from '@rollcall/watcher/command'
import { registrationToken } from '../credentials/admin-token.ts'
import { teamInUse } from '../credentials/developer.ts'
import { tokensForChild } from '../credentials/token-text.ts'
import type { Context } from '../program/context.ts'
import { EXIT, UsageError } from '../program/failure.ts'
import { offerIn, sameAgentProof } from './callable.ts'
import type { EndpointOptions } from './endpoint-options.ts'
import { endpointPlan } from './endpoint-plan.ts'
import { type ExposeFlags, exposedUrl, prepareTunnel } from './expose.ts'
import { nameOf } from './first-heartbeat.ts'
import { idleOptions } from './idle-options.ts'
import { type ProfileOptions, profileFields } from './profile-options.ts'
import { runIdentity } from './run-identity.ts'
import { RunOutput } from './run-output.ts'

export interface RunOptions extends ProfileOptions, EndpointOptions, ExposeFlags {
  readonly key?: string
  /** In milliseconds. */
  readonly drain?: number
  readonly foreground?: boolean
  readonly keepDaemons?: boolean
}

const DRAIN_MS = 2_000
const UNCHECKED =
  'the URL is not checked unless it is detected as an MCP server or an A2A agent; --check auto checks any server'

export const runOne = async (context: Context, words: readonly string[], options: RunOptions): Promise<number> => {
  const localUrl = await exposedUrl(options)
  const local = localUrl === undefined ? options : { ...options, url: localUrl }
  const plan = endpointPlan(options, profileFields(local, { allowCredentials: true }), words, context.environment)
  const offer = offerIn(context, options, plan)
  const hasChild = words.length > 0 && !options.stdio
  const { urls } = context.registries
  const token = registrationToken(context)
  const endpoint = plan.self.publishes ? (plan.target.command ?? plan.target.address) : undefined
  const { signer, fields, proof, isNamed } = await runIdentity(context, local, endpoint)
  const { type = 'agent', expose, allow } = options
  const id = entityIdOf(type, signer.publicKey)
  const exposure = () => (tunnel && localUrl ? { localUrl, relayUrl: tunnel.url } : undefined)
  const output: RunOutput = new RunOutput(context, { id, signer, hasChild, exposure })
  for (const detail of idleOptions(options, plan, hasChild, context.environment)) output.warn(detail)
  const isChecked = plan.self.isChecked || !isNamed || offer.callable !== undefined
  if (!isChecked && plan.target.address !== undefined) context.note(UNCHECKED)
  const client = context.clientOptions(urls)
  const tunnel =
    expose === undefined
      ? undefined
      : await prepareTunnel({ ...client, signer, type, expose, allow, log: output.log }, output.onRetry)
  const variables = async () => ({
    ROLLCALL_SERVICE: undefined,
    ...tokensForChild(context.environment),
    ROLLCALL_ENTITY_ID: id,
    ROLLCALL_NAME: fields.name ?? (await nameOf(context, urls, { id, signer })),
    ...(tunnel && { ROLLCALL_RELAY_URL: tunnel.url }),
  })
  // Only such an entity keeps its record from an earlier run, which may have been callable.
  const withdrawn = !isNamed && teamInUse(context) !== undefined && { callable: null }
  const wrapper = new Wrapper({
    registry: { ...client, ...token },
    onEvent: output.onEvent,
    listener: output,
    target: {
      ...plan.target,
      ...offer,
      ...(offer.callable && { callable: { ...offer.callable, ...(await sameAgentProof(context, options, id)) } }),
      name: fields.name ?? id,
      id: '',
      fields: { ...fields, ...withdrawn },
      startedMs: Date.now(),
    },
    self: {
      ...plan.self,
      signer,
      register: { type, ...proof },
      isNamed,
      isChecked,
    },
    tunnel,
    child: hasChild
      ? {
          command: words,
          variables: await variables(),
          isForeground: options.foreground === true,
          keepsDaemons: options.keepDaemons === true,
        }
      : undefined,
    drainMs: hasChild
      ? (options.drain ?? DRAIN_MS)
      : (tunnel ?? offer.callable) === undefined
        ? 0
        : (options.drain ?? 0),
  })
  const end = await wrapper.run().catch((error: unknown) => {
    const isUnknown = error instanceof RollcallError && /^entity_(?:not_found|deregistered)$/.test(error.code)
    if (!isUnknown || fields.name !== undefined || !isNamed) throw error
    throw new UsageError(`${id} is not registered; pass --name and --url to register it.`)
  })
  if ('exit' in end) {
    if (end.cause !== undefined && end.exit !== 0) output.warn(`the command ${words[0]} ${end.cause}`)
    return end.exit
  }
  return end.refusal.code === 'entity_deregistered' ? EXIT.notFound : EXIT.rejected
}
