import type { Command } from 'commander'
import type { Invocation } from './connection.ts'

/**
 * Declares the arguments of one command on `command` and returns its action. Commander passes the options and the
 * command as the last two arguments.
 */
export type Verb = (command: Command) => (invocation: Invocation, ...args: never[]) => Promise<number | undefined>

export type LoadVerb = () => Promise<Verb>
