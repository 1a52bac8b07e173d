import { EndpointCheck, type EndpointCheckOptions, HeartbeatSession, type RollcallError } from '@rollcall/client'
import { entityIdOf, parseHttpUrl } from '@rollcall/protocol'
import { type Command, InvalidArgumentError } from 'commander'
import { Agent } from '../agent/agent.ts'
import { durationMs } from '../agent/duration-option.ts'
import { nameOf, reportFirstHeartbeat } from '../agent/first-heartbeat.ts'
import { type ProfileOptions, profileFields, withProfileOptions } from '../agent/profile-options.ts'
import { runIdentity } from '../agent/run-identity.ts'
import { registrationToken, type TokenOptions, withTokenOption } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { VERSION } from '../version.ts'

/**
 * `rollcall run`: registers the entity if needed and sends heartbeats until stopped. With a command, it runs until that
 * command exits, forwards signals to it and returns its exit code.
 */
export const run = (command: Command) => {
  withProfileOptions(
    command
      .description(
        'register and send heartbeats until stopped, with the key file or as a new instance of $ROLLCALL_SERVICE',
      )
      .argument('[command...]', 'after --: command to run while sending heartbeats')
      .option('--check <url>', 'send heartbeats only while this URL answers; a2a or mcp checks the URL of the entity')
      .option('--drain <time>', 'time between the goodbye and the signal to the command (default: 2s)', drainMs)
      .option(
        '--foreground',
        'let the command open /dev/tty, as for passwords; Ctrl-C then reaches it without a drain',
      ),
  )
  withTokenOption(command)
  return async (context: Context, words: readonly string[], options: RunOptions): Promise<number> => {
    const { entity_url: url } = profileFields(options)
    const target = options.check === undefined ? undefined : checkTarget(options.check, url)
    const { urls } = context.registries
    const token = registrationToken(context, options)
    const { signer, fields, proof } = await runIdentity(context, { ...command.parent?.opts(), ...options })
    const type = options.type ?? 'agent'
    const id = entityIdOf(type, signer.publicKey)
    const client = context.client(signer)
    // Other commands start faster without the library for WebSockets.
    const { nodeWebSocket } = await import('@rollcall/client/node')
    const log = logOf(context, words.length > 0)
    let check: EndpointCheck | undefined
    const makeSession = (): HeartbeatSession => {
      const session = new HeartbeatSession({
        // Prefer the node that just answered: gossip may not have reached the others yet.
        registries: [client.registry, ...urls],
        entities: [{ signer, type }],
        client: `rollcall-cli/${VERSION}`,
        WebSocket: nodeWebSocket,
        log,
        health: () => (check === undefined ? undefined : { check: check.detail }),
      })
      if (context.json) printAsJson(session, context)
      else reportFirstHeartbeat(context, session, log)
      return session
    }
    const variables = async () => ({
      ROLLCALL_SERVICE: undefined,
      ROLLCALL_ENTITY_ID: id,
      ROLLCALL_NAME: fields.name ?? (await nameOf(context, urls, id)),
    })
    return new Agent({
      registration: {
        client,
        id,
        fields,
        options: {
          type,
          ...proof,
          ...token,
        },
        onRetry: (error, retryInMs) => context.printError(retryLine(error, retryInMs)),
      },
      makeSession,
      ...(target === undefined
        ? {}
        : {
            makeCheck: (onChange: EndpointCheckOptions['onChange']) =>
              (check = new EndpointCheck({ ...target, onChange })),
          }),
      child:
        words.length === 0
          ? undefined
          : { command: words, variables: await variables(), isForeground: options.foreground === true },
      drainMs: options.drain ?? DRAIN_MS,
      say: log,
      printError: (line) => context.printError(line),
    }).run()
  }
}

interface RunOptions extends ProfileOptions, TokenOptions {
  readonly check?: string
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

/** Returns the URL to check and how. @throws UsageError if there is none. */
const checkTarget = (check: string, url: string | undefined): Pick<EndpointCheckOptions, 'url' | 'kind'> => {
  const word = check.trim().toLowerCase()
  const kind = word === 'a2a' || word === 'mcp' ? word : 'http'
  const text = kind === 'http' ? check : url
  if (!text || !/[.:]/.test(text))
    throw new UsageError('invalid --check: expected a URL, or a2a or mcp together with --url')
  // The check runs on the machine of the agent, where the address on which it listens is also a destination.
  const parsed = parseHttpUrl(text.replace(/(?<=^|\/\/)0\.0\.0\.0\b/, '127.0.0.1').replace('//[::]', '//[::1]'), {
    defaultScheme: 'http',
    field: 'invalid --check: the URL',
  })
  if (!parsed.ok) throw new UsageError(parsed.message)
  const { href, origin, path, query } = parsed.value
  const isCard = kind !== 'a2a' || path.endsWith('.json')
  return { kind, url: isCard ? href : `${origin}${path.replace(/\/+$/, '')}/.well-known/agent-card.json${query}` }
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
