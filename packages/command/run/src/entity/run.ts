/** `rollcall run` for one entity: runs the entry of its options under the key of that entity, and turns the end of the loop into an exit code. */
import { RollcallError } from '@rollcall/client'
import { type Connection, registrationToken, teamInUse, tokensForChild } from '@rollcall/connection'
import { entityIdOf } from '@rollcall/protocol'
import { type ProfileOptions, profileFields } from '@rollcall/services'
import { EXIT, type Terminal, UsageError } from '@rollcall/terminal'
import { Wrapper } from '@rollcall/watcher/command'
import { secretPathsOf } from '../secret-paths.ts'
import { checkOffer, sameAgentProof } from './callable.ts'
import type { EndpointOptions } from './endpoint-options.ts'
import { targetOfOptions } from './entry.ts'
import { type ExposeFlags, exposedUrl, prepareTunnel } from './expose.ts'
import { nameOf } from './first-heartbeat.ts'
import { idleOptions } from './idle-options.ts'
import { followRegisteredPort } from './registered-port.ts'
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

export const runOne = async (
  terminal: Terminal,
  connection: Connection,
  words: readonly string[],
  options: RunOptions,
): Promise<number> => {
  const localUrl = await exposedUrl(options)
  // The parser of the entry reads the URL, which may have variables and secrets.
  const { url: _, ...profile } = options
  const described = { options, fields: profileFields(profile), command: words, localUrl }
  const target = targetOfOptions(described, terminal.environment)
  checkOffer(connection, options, target)
  const hasChild = words.length > 0 && !options.stdio
  const { urls } = connection.registries
  const token = registrationToken(connection)
  const { signer, serviceKey, fields, proof, sharesRecord } = await runIdentity(terminal, connection, profile, target)
  const { type = 'agent', expose, allow } = options
  const id = entityIdOf(type, signer.publicKey)
  const exposure = () => (tunnel && localUrl ? { localUrl, relayUrl: tunnel.url } : undefined)
  const output: RunOutput = new RunOutput(terminal, connection, { id, signer, hasChild, exposure })
  for (const detail of idleOptions(options, hasChild, terminal.environment)) output.warn(detail)
  const client = connection.clientOptions(urls)
  const tunnel =
    expose === undefined
      ? undefined
      : await prepareTunnel({ ...client, signer, type, expose, allow, log: output.log }, output.onRetry)
  const variables = async () => ({
    ROLLCALL_SERVICE: undefined,
    ...tokensForChild(terminal.environment),
    ROLLCALL_ENTITY_ID: id,
    ROLLCALL_NAME: fields.name ?? (await nameOf(connection, urls, { id, signer })),
    ...(tunnel && { ROLLCALL_RELAY_URL: tunnel.url }),
  })
  // Only such an entity keeps its record from an earlier run, which may have been callable.
  const withdrawn = !sharesRecord && teamInUse(connection) !== undefined && { callable: null }
  const callable = target.callable && {
    ...target.callable,
    ...(await sameAgentProof(connection, options, id)),
  }
  const own = { name: fields.name ?? id, fields: { ...fields, ...withdrawn }, callable, startedMs: Date.now() }
  const hasOnlyRecord = (target.address ?? target.command) === undefined && /^(?:tcp)?$/i.test(options.check ?? '')
  const wrapper = new Wrapper({
    registry: { ...client, ...token },
    onEvent: output.onEvent,
    listener: output,
    secretPaths: secretPathsOf(terminal, connection, options),
    follow: async (want, signal) => {
      if (!hasOnlyRecord) return want({ ...target, ...own })
      const onCheck = (check: string): void =>
        want({ ...targetOfOptions({ ...described, options: { ...options, check } }, terminal.environment), ...own })
      await followRegisteredPort(connection.clientOf(urls, signer), id, { onCheck, onRetry: output.onRetry }, signal)
    },
    self: { signer, serviceKey, register: { type, ...proof }, sharesRecord },
    tunnel,
    child: hasChild
      ? {
          command: words,
          variables: await variables(),
          isForeground: options.foreground === true,
          keepsDaemons: options.keepDaemons === true,
        }
      : undefined,
    drainMs: hasChild ? (options.drain ?? DRAIN_MS) : (tunnel ?? callable) === undefined ? 0 : (options.drain ?? 0),
  })
  const end = await wrapper.run().catch((error: unknown) => {
    const isUnknown = error instanceof RollcallError && /^entity_(?:not_found|deregistered)$/.test(error.code)
    if (!isUnknown || fields.name !== undefined || !sharesRecord) throw error
    throw new UsageError(`${id} is not registered; pass --name and --url to register it.`)
  })
  if ('exit' in end) {
    if (end.cause !== undefined && end.exit !== 0) output.warn(`the command ${words[0]} ${end.cause}`)
    return end.exit
  }
  return end.refusal.code === 'entity_deregistered' ? EXIT.notFound : EXIT.rejected
}
