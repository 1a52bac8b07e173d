import { type Invocation, withTokenOption } from '@rollcall/connection'
import { limitYoungGeneration } from '@rollcall/node/young-generation'
import { withProfileOptions } from '@rollcall/services'
import { durationMs, groupOptions, keepHeapSmall, stopWithDev } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import { withEndpointOptions } from './entity/endpoint-options.ts'
import { withExposeOptions } from './entity/expose.ts'
import type { RunOptions } from './entity/run.ts'
import { type FleetOptions, isFleet, withFleetOptions } from './fleet/options.ts'

const OPTION_GROUPS = {
  'One server:': [
    '--url',
    '--stdio',
    '--expose',
    '--name',
    '--summary',
    '--tags',
    '--category',
    '--version',
    '--label',
  ],
  'Its check and tools:': [
    '--check',
    '--protocol',
    '--header',
    '--start-period',
    '--publish-private-tools',
    '--no-detect',
  ],
  'Its callers:': ['--callable', '--allow', '--shared', '--resources', '--roots', '--agent-key'],
  'Its command:': ['--drain', '--foreground', '--keep-daemons', '--env', '--inherit-env'],
  'A watcher of a file:': ['--file', '--start'],
  'A watcher of Docker or Kubernetes:': ['--docker', '--kubernetes', '--team', '--callable-in', '--logins-in'],
  'Any watcher:': ['--watcher', '--logins-key'],
  'In the terms of the API:': ['--set', '--type', '--developer-key', '--index'],
  'Options:': ['--token', '--refresh', '--timeout'],
}

/**
 * `rollcall run`: keeps one entity or a fleet listed until stopped. With a command, it runs until that command exits,
 * forwards signals to it and returns its exit code.
 */
export const run = (command: Command) => {
  withProfileOptions(
    command
      .description(
        'register one server, or the servers of a file, Docker or Kubernetes, and watch their health until stopped',
      )
      .argument('[command...]', 'after --: the program of the server, which stays registered while it runs')
      .option(
        '--drain <time>',
        'on shutdown, time for open requests to finish before the command or --expose stops (default: 2s with a command, 0 with --stdio)',
        drainMs,
      )
      .option('--foreground', 'let the command open /dev/tty, as for passwords; Ctrl-C then reaches it without a drain')
      .option('--keep-daemons', 'at the end, leave the processes running that the command started'),
  )
  withEndpointOptions(command)
  withExposeOptions(command)
  withTokenOption(command)
  withFleetOptions(command)
  groupOptions(command, OPTION_GROUPS)
  // Other commands start faster without the watcher.
  return async (
    { terminal, connection }: Invocation,
    words: readonly string[],
    options: RunOptions & FleetOptions,
  ): Promise<number> => {
    stopWithDev()
    connection.forgoAdminToken()
    if (!isFleet(options)) {
      const { runOne } = await import('./entity/run.ts')
      limitYoungGeneration(YOUNG_MEBIBYTES)
      return runOne(terminal, connection, words, { ...command.parent?.opts(), ...options })
    }
    // This comes first, because loading the watcher would already grow the heap.
    keepHeapSmall()
    const { runFleet } = await import('./fleet/run.ts')
    limitYoungGeneration(YOUNG_MEBIBYTES)
    return runFleet(terminal, connection, words, options)
  }
}

/** A watcher with less takes a sixth more CPU time for a call. It grows to this only while it is busy. */
const YOUNG_MEBIBYTES = 6
const DRAIN_MS_MAX = 86_400_000

const drainMs = (text: string): number => {
  const ms = durationMs(text)
  if (ms <= DRAIN_MS_MAX) return ms
  throw new InvalidArgumentError('Expected at most 24h.')
}
