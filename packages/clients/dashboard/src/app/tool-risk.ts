/** Reads from the annotations of a tool whether a call can destroy something. Its owner writes them, and nobody checks them. */
import { membersOf } from './schema.ts'
import type { Tool } from './tool-arguments.ts'

/** MCP counts an `unstated` tool as destructive. Most servers annotate nothing, so the page warns of those more quietly. */
export type Risk = 'harmless' | 'unstated' | 'destructive'

export const riskOf = (tool: Tool): Risk => {
  const { readOnlyHint, destructiveHint } = membersOf(tool.annotations)
  if (readOnlyHint === true || destructiveHint === false) return 'harmless'
  return destructiveHint === true ? 'destructive' : 'unstated'
}

export const firstOf = (tools: readonly Tool[], risk: Risk): Tool | undefined =>
  tools.find((tool) => riskOf(tool) === risk)
