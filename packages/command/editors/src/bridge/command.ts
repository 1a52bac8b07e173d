import { type Invocation, toolsOption } from '@rollcall/connection'
import { mcpUrlOf, serviceUrlOf } from '@rollcall/known-editors'
import { formatSelection, Lines, type Selection } from '@rollcall/protocol'
import { CommandError, EXIT, keepHeapSmall, onStopSignal, UsageError } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import { Bridge } from '../bridge/bridge.ts'
import { credentialOf } from '../bridge/credential.ts'
import { Nodes } from '../bridge/nodes.ts'
import { paused } from '../bridge/session.ts'

interface Options {
  readonly tools?: Selection
}

type Service = readonly [team: string, name: string]

/** Far above what a node takes, so that a call which is too large gets the error of the node. */
const LINE_CHARS_MAX = 64 * 1024 * 1024
/** Time for the last answers after the input has ended, as in a pipe. */
const LAST_ANSWERS_MS = 5_000

/** Dots alone would lead out of the address of a service. */
const parseService = (text: string): Service => {
  const [team = '', name = '', ...rest] = text.trim().split('/')
  if (rest.length === 0 && [team, name].every((part) => /[^.]/.test(part))) return [team, name]
  throw new InvalidArgumentError('Expected TEAM/NAME, as `rollcall ls` shows it.')
}

/** `rollcall mcp`: the MCP server that an editor starts. It knows only the MCP addresses, whatever else the person's login allows. */
export const mcp = (command: Command) => {
  command
    .description(
      'be an MCP server over stdio that passes messages to the nodes; `connect --write` sets an editor up for it',
    )
    .argument(
      '[service]',
      'TEAM/NAME, to speak with that server itself (default: the tools of all services)',
      parseService,
    )
    .addOption(toolsOption('list these tools instead of the general ones'))
  return async (
    { terminal, connection }: Invocation,
    service: Service | undefined,
    { tools }: Options,
  ): Promise<undefined> => {
    if (service && tools)
      throw new UsageError('name a service or use --tools, not both; --tools also takes whole services.')
    const selection = tools && formatSelection(tools)
    keepHeapSmall()
    connection.forgoAdminToken()
    // The saved contexts can change meanwhile, and the login of another cluster must never go to these nodes.
    const { registries } = connection
    const urls = registries.urls.map((node) => (service ? serviceUrlOf(node, ...service) : mcpUrlOf(node, selection)))
    const bridge = new Bridge({
      nodes: new Nodes(
        urls,
        credentialOf(connection.at(registries.urls), registries, selection ? ['--tools', selection] : []),
      ),
      isOwnAddress: service !== undefined,
      toEditor: (text) => terminal.write(`${text}\n`),
      log: (text) => terminal.printError(`rollcall: ${text}`),
    })
    if (process.stdin.isTTY)
      terminal.note('this waits for the messages of an editor; to set one up, run `rollcall connect EDITOR --write`')
    const stopping = new AbortController()
    const release = onStopSignal(() => stopping.abort())
    try {
      await readLines(stopping.signal, (line) => bridge.take(line))
      await Promise.race([bridge.settled(), paused(LAST_ANSWERS_MS, stopping.signal)])
    } finally {
      stopping.abort()
      await bridge.stop()
      release()
    }
  }
}

const readLines = async (signal: AbortSignal, take: (line: string) => void): Promise<void> => {
  const [lines, input] = [new Lines(LINE_CHARS_MAX), process.stdin.setEncoding('utf8')]
  const takeAll = (piece: string): void => {
    const complete = lines.push(piece)
    if (complete === undefined)
      throw new CommandError({
        code: 'payload_too_large',
        exit: EXIT.failed,
        message: 'a message of the editor is larger than 64 MiB',
      })
    // PowerShell begins a pipe with a byte order mark.
    for (const line of complete) take(line.replace(/^\uFEFF/, ''))
  }
  signal.addEventListener('abort', () => input.destroy())
  try {
    for await (const piece of input) takeAll(piece)
    takeAll('\n')
  } catch (error) {
    if (!signal.aborted) throw error
  }
}
