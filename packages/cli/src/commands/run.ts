import { EndpointCheck, type EndpointCheckOptions, HeartbeatSession, type RollcallError } from '@rollcall/client'
import { entityIdOf } from '@rollcall/protocol'
import { fetchWith } from '@rollcall/watcher/command'
import { type Command, InvalidArgumentError } from 'commander'
import { Agent } from '../agent/agent.ts'
import { durationMs } from '../agent/duration-option.ts'
import { type EndpointOptions, endpointPlan, withEndpointOptions } from '../agent/endpoint-options.ts'
import { type ExposeFlags, exposedUrl, prepareTunnel, withExposeOptions } from '../agent/expose.ts'
import { nameOf, reportFirstHeartbeat } from '../agent/first-heartbeat.ts'
import { type ProfileOptions, profileFields, withProfileOptions } from '../agent/profile-options.ts'
import { runIdentity } from '../agent/run-identity.ts'
import { registrationToken, withTokenOption } from '../credentials/admin-token.ts'
import { type FleetOptions, isFleet, withFleetOptions } from '../fleet/options.ts'
import type { Context } from '../program/context.ts'
import { VERSION } from '../version.ts'

/**
 * `rollcall run`: registers the entity if needed and sends heartbeats until stopped. With a command, it runs until that
 * command exits, forwards signals to it and returns its exit code.
 */
export const run = (command: Command) => {
  withProfileOptions(
    command
      .description(
        'list what answers at --url and send heartbeats until stopped, with a key file or as an instance of $ROLLCALL_SERVICE',
      )
      .argument('[command...]', 'after --: command to run while sending heartbeats')
      .option('--drain <time>', 'time between the goodbye and the signal to the command (default: 2s)', drainMs)
      .option(
        '--foreground',
        'let the command open /dev/tty, as for passwords; Ctrl-C then reaches it without a drain',
      ),
  )
  withEndpointOptions(command)
  withExposeOptions(command)
  withTokenOption(command)
  withFleetOptions(command)
  return async (context: Context, words: readonly string[], options: RunOptions): Promise<number> => {
    if (isFleet(options)) return (await import('../fleet/run.ts')).runFleet(context, words, options)
    const localUrl = await exposedUrl(options)
    const local = localUrl === undefined ? options : { ...options, url: localUrl }
    const { watch, checkUrl, headers, isChecked } = endpointPlan(
      options,
      profileFields(local),
      words,
      context.environment,
    )
    const publishes = options.detect !== false
    const hasChild = words.length > 0 && !options.stdio
    const { urls } = context.registries
    const token = registrationToken(context)
    const { signer, fields, proof, isNamed } = await runIdentity(
      context,
      { ...command.parent?.opts(), ...local },
      publishes ? watch?.endpoint : undefined,
    )
    const type = options.type ?? 'agent'
    const id = entityIdOf(type, signer.publicKey)
    const client = context.client(signer)
    // Other commands start faster without the library for WebSockets.
    const { nodeWebSocket } = await import('@rollcall/client/node')
    const log = logOf(context, hasChild)
    const onRetry = (error: RollcallError, retryInMs: number) => context.printError(retryLine(error, retryInMs))
    const { expose, allow } = options
    const tunnel =
      expose === undefined
        ? undefined
        : await prepareTunnel({ ...context.clientOptions(urls), signer, type, expose, allow, log }, onRetry)
    const registration = {
      client,
      id,
      get fields() {
        return { ...fields, ...tunnel?.fields }
      },
      options: { type, ...proof, ...token },
      onRetry,
    }
    const listing =
      watch &&
      new (await import('../agent/listing.ts')).Listing({
        watch,
        registration,
        isNamed,
        publishes,
        isChecked: isChecked || !isNamed,
        say: log,
      })
    let check: EndpointCheck | undefined
    const makeSession = (): HeartbeatSession => {
      const session = new HeartbeatSession({
        // Prefer the node that just answered: gossip may not have reached the others yet.
        registries: [client.registry, ...urls],
        entities: [{ signer, type }],
        client: `rollcall-cli/${VERSION}`,
        WebSocket: nodeWebSocket,
        log,
        health: () => (check === undefined ? listing?.health : { check: check.detail }),
      })
      if (context.json) printAsJson(session, context)
      else reportFirstHeartbeat(context, { session, signer }, log)
      return session
    }
    const variables = async () => ({
      ROLLCALL_SERVICE: undefined,
      ROLLCALL_ENTITY_ID: id,
      ROLLCALL_NAME: fields.name ?? (await nameOf(context, urls, { id, signer })),
      ...(tunnel && { ROLLCALL_RELAY_URL: tunnel.url }),
    })
    return new Agent({
      registration,
      listing,
      tunnel,
      makeSession,
      ...(checkUrl === undefined
        ? {}
        : {
            makeCheck: (onChange: EndpointCheckOptions['onChange']) =>
              (check = new EndpointCheck({ url: checkUrl, fetch: fetchWith(checkUrl, headers), onChange })),
          }),
      child: !hasChild
        ? undefined
        : { command: words, variables: await variables(), isForeground: options.foreground === true },
      drainMs: options.drain ?? DRAIN_MS,
      say: log,
      printError: (line) => context.printError(line),
    }).run()
  }
}

interface RunOptions extends ProfileOptions, EndpointOptions, ExposeFlags, FleetOptions {
  /** In milliseconds. */
  readonly drain?: number
  readonly foreground?: boolean
}

const DRAIN_MS = 2_000
const DRAIN_MS_MAX = 86_400_000

const drainMs = (text: string): number => {
  const ms = durationMs(text)
  if (ms <= DRAIN_MS_MAX) return ms
  throw new InvalidArgumentError('Expected at most 24h.')
}

/** Logs to standard output, unless a wrapped command or JSON uses it. */
const logOf = (context: Context, hasChild: boolean): ((line: string) => void) =>
  hasChild || context.json || context.quiet ? (line) => context.note(line) : (line) => context.line(line)

const printAsJson = (session: HeartbeatSession, context: Context): void => {
  for (const kind of ['connected', 'acked', 'error', 'moved', 'closed', 'stopped'] as const) {
    session.on(kind, (event) => context.jsonLine(event))
  }
}

const retryLine = (error: RollcallError, retryInMs: number): string =>
  `not registered yet: ${error.message}; next try in ${(retryInMs / 1000).toFixed(1)} s`
