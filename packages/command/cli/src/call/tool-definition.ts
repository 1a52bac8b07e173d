/** Compares the definition of a tool that a server gives now with the one that its owner registered. */
import {
  canonicalJson,
  cutText,
  hashOfTools,
  isJsonObject,
  type Json,
  normalTool,
  revealed,
  type Tool,
} from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'
import { pick, TOOL_MEMBERS } from '@rollcall/upstream'
import type { Call } from './send.ts'
import type { Target } from './target.ts'

const NAMES_MAX = 20
const SHOWN_CHARS_MAX = 200
/** Characters before the first difference. */
const LEAD_CHARS = 40

/** @throws CommandError if the instance has not registered the tool. */
export const registeredTool = async ({ connection, target }: Call, name: string): Promise<Tool> => {
  const answer = await connection.client().read(`/v1/tools/${target.id}`)
  const tools = Array.isArray(answer.tools) ? answer.tools.filter(isJsonObject) : []
  const tool = tools.find((listed) => listed.name === name)
  if (tool !== undefined) return pick(tool, TOOL_MEMBERS) as Tool
  const names = tools.slice(0, NAMES_MAX).map((listed) => revealed(String(listed.name)))
  const others =
    names.length === 0 ? 'it has none' : `it has ${names.join(', ')}${tools.length > NAMES_MAX ? ', …' : ''}`
  throw new CommandError({
    code: 'tool_not_found',
    exit: EXIT.notFound,
    message: `${target.name} has not registered the tool ${name}; ${others}. A path begins with /${name.includes(' ') ? '. To give an agent a task, call its callable service as TEAM/NAME' : ''}`,
  })
}

/** @throws CommandError that shows the difference. */
export const requireSame = (target: Target, registered: Tool, live: Tool | undefined): void => {
  if (
    live !== undefined &&
    hashOfTools([normalTool(pick(live, TOOL_MEMBERS) as Tool)]) === hashOfTools([normalTool(registered)])
  )
    return
  const members = TOOL_MEMBERS.filter((member) => canonicalJson(live?.[member]) !== canonicalJson(registered[member]))
  const changes = live
    ? members.map((member) => `${member} ${difference(registered[member], live[member])}`).join('; ')
    : 'the server no longer lists it'
  throw new CommandError({
    code: 'tool_changed',
    exit: EXIT.rejected,
    message: `the tool ${registered.name} of ${target.name} differs from its registration, and was not called: ${changes}. --skip-check calls it anyway`,
    details: { registered, live: live ?? null },
  })
}

const difference = (registered: Json | undefined, live: Json | undefined): string => {
  const [before, after] = [canonicalJson(registered), canonicalJson(live)]
  let same = 0
  while (before[same] === after[same]) same++
  const start = Math.max(0, same - LEAD_CHARS)
  const excerpt = (text: string): string => {
    const part = cutText(text.slice(start), SHOWN_CHARS_MAX)
    return `${start > 0 ? '…' : ''}${revealed(part)}${start + part.length < text.length ? '…' : ''}`
  }
  return `was ${excerpt(before)} and is ${excerpt(after)}`
}
