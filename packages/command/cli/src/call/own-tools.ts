/** Calls for a token that has only the scope `call`. It cannot look a service up, so it goes by the tools that a node shows it. */

import type { Connection } from '@rollcall/connection'
import { AGENT_TOOL, canonicalJson, isJsonObject, objectAt } from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { callAgent } from './call-agent.ts'
import { argumentsIn } from './data.ts'
import { isPath } from './target.ts'
import { callThroughNode } from './through-node.ts'
import { describeTool } from './tool-id.ts'

export interface OwnCall {
  /** SERVICE or SERVICE:TOOL. */
  readonly first: string
  /** The name of a tool, or a message for an agent. */
  readonly what: string | undefined
  readonly data: Parameters<typeof argumentsIn>[0]
  readonly task?: string | undefined
  readonly cancel?: true | undefined
}

const ONLY_TOOLS =
  'this token can only call tools through a node: name one as TEAM/NAME:TOOL. `rollcall tools` lists them.'

export const callOwnTool = async (
  terminal: Terminal,
  connection: Connection,
  call: OwnCall,
  signal: AbortSignal,
): Promise<void> => {
  const { first, what, data, task, cancel } = call
  if (what !== undefined && isPath(what)) throw new UsageError(ONLY_TOOLS)
  const [, service = first, skill] = /^(?!zns:)([^:]+):(.+)$/s.exec(first) ?? []
  const skills = skill !== undefined && (what ?? task) === undefined ? undefined : await skillsOf(connection, service)
  if (skills !== undefined) {
    const asked = { text: what, skill, data: data && argumentsIn(data), task, cancel }
    return callAgent(terminal, connection, { service, title: service, skills }, asked, signal)
  }
  if (task !== undefined) throw new UsageError('--task needs a callable agent')
  if (skill !== undefined && what !== undefined)
    throw new UsageError(
      `${first} is a tool, and only a callable agent takes a message; pass its arguments with --data`,
    )
  const name = skill ?? what
  if (name === undefined) throw new UsageError(ONLY_TOOLS)
  return callThroughNode(
    terminal,
    connection,
    service,
    { name, arguments: argumentsIn(data), skipsCheck: false },
    signal,
  )
}

/** Returns undefined unless the service is an agent, all of whose tools have one schema. */
const skillsOf = async (connection: Connection, service: string): Promise<readonly string[] | undefined> => {
  const { tools } = await connection.client().read(`/v1/tools?${new URLSearchParams({ service, limit: '50' })}`)
  const ids = Array.isArray(tools) ? tools.filter(isJsonObject).map(({ id }) => String(id)) : []
  if (ids[0] === undefined) return undefined
  const schema = objectAt(await describeTool(connection, ids[0]), 'tool', 'inputSchema')
  const isAgent = canonicalJson(schema) === canonicalJson(AGENT_TOOL.inputSchema)
  return isAgent ? ids.map((id) => id.slice(id.indexOf(':') + 1)) : undefined
}
