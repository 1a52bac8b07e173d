/** Runs a node as a process: configuration, signals and exit code. */
import { homedir } from 'node:os'
import { withoutQuotes } from '@rollcall/identity/node'
import { maskControls, type Result } from '@rollcall/protocol'
import { type Environment, loadConfig, type NodeOptions } from './config/index.ts'
import { type Invitation, parseInvitation } from './membership/index.ts'
import { SettingsFile } from './settings-file.ts'
import { type RunningNode, startNode } from './start.ts'
import { StartError } from './start-error.ts'

const OK = 0
const FAILED = 1
const USAGE = 2

/** Exit codes of processes ended by these signals, as in shells. */
const SIGNALS = { SIGINT: 130, SIGTERM: 143 } as const

/**
 * Runs a node until SIGINT or SIGTERM, then stops it gracefully. A second signal ends the process immediately.
 *
 * Resolves with the exit code: 0 after a clean stop, 1 if the node failed to start or stop, 2 if the configuration is
 * invalid. Errors go to standard error.
 */
export const runNode = async (options: NodeOptions): Promise<number> => {
  const loaded = loadConfig(options, process.env)
  if (!loaded.ok) {
    complain(loaded.problems)
    return USAGE
  }
  const invitation = invitationIn(process.env)
  if (invitation?.ok === false) {
    const isAddress = /[:/]/.test(process.env[INVITATION_VARIABLE] ?? '')
    const remedy = isAddress ? 'Addresses belong in ROLLCALL_MESH_JOIN.' : 'Copy the complete invitation.'
    complain([`invalid ${INVITATION_VARIABLE}: ${invitation.message}. ${remedy}`])
    return USAGE
  }
  const signals = listenForSignals()
  let node: RunningNode
  try {
    const home = process.env.HOME || homedir()
    node = await startNode(loaded.config, { invitation: invitation?.value, warnings: loaded.warnings, home })
  } catch (error) {
    signals.cancel()
    if (!(error instanceof StartError)) throw error
    complain([error.message])
    return FAILED
  }
  const stopWatching = exitOnUnhandledErrors(node)
  const stopPolling = new SettingsFile(node, loaded, () => loadConfig(options, process.env)).poll()
  const signal = await signals.signal
  node.log.info(`received ${signal}; stopping (repeat to stop immediately)`)
  await stopPolling()
  const isClean = await node.stop()
  stopWatching()
  signals.cancel()
  return isClean ? OK : FAILED
}

/**
 * Variable for an invitation from `rollcall cluster invite`. It contains a private key, and other users of the machine
 * could read a flag.
 */
export const INVITATION_VARIABLE = 'ROLLCALL_JOIN'

const invitationIn = (environment: Environment): Result<Invitation> | undefined => {
  const text = environment[INVITATION_VARIABLE] ?? ''
  return withoutQuotes(text.trim()) === '' ? undefined : parseInvitation(text)
}

const complain = (sentences: readonly string[]): void => {
  for (const line of sentences.flatMap((text) => text.split('\n'))) process.stderr.write(`${maskControls(line)}\n`)
}

interface SignalListener {
  /** Resolves with the first signal. */
  readonly signal: Promise<keyof typeof SIGNALS>
  readonly cancel: () => void
}

/** Waits for a signal. The second one ends the process. */
const listenForSignals = (): SignalListener => {
  let first: keyof typeof SIGNALS | undefined
  const { promise: signal, resolve } = Promise.withResolvers<keyof typeof SIGNALS>()
  const onSignal = (name: keyof typeof SIGNALS): void => {
    if (first !== undefined) process.exit(SIGNALS[name])
    first = name
    resolve(name)
  }
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal)
  return { signal, cancel: () => process.off('SIGINT', onSignal).off('SIGTERM', onSignal) }
}

/**
 * Ends the process after an unhandled error, because its state is undefined. Acknowledged writes are on disk, so a
 * supervisor can restart the node safely.
 */
const exitOnUnhandledErrors = (node: RunningNode): (() => void) => {
  const exit = (error: unknown): void => {
    node.log.error('unhandled error; exiting', { error })
    process.exit(FAILED)
  }
  process.on('uncaughtException', exit).on('unhandledRejection', exit)
  return () => process.off('uncaughtException', exit).off('unhandledRejection', exit)
}
