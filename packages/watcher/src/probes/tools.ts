/** Turns what a server says about its tools into a list that a record can hold. */
import { compareText, isWellFormedJson, type Json, type JsonObject, LIMITS, type Tool } from '@rollcall/protocol'
import type { Detection } from './types.ts'

export const textIn = (value: unknown): string | undefined =>
  typeof value === 'string' && value.trim() !== '' ? value : undefined

/** A fixed list of members keeps the hash of the tools the same when a protocol or library gains others. */
export const pick = (object: JsonObject, members: readonly string[]): JsonObject =>
  Object.fromEntries(members.flatMap((member) => ((object[member] ?? null) === null ? [] : [[member, object[member]]])))

const isTool = (tool: JsonObject): tool is Tool =>
  typeof tool.name === 'string' &&
  tool.name !== '' &&
  tool.name.length <= LIMITS.toolNameCharsMax &&
  typeof (tool.description ?? '') === 'string'

const bytesOf = (value: Json): number => Buffer.byteLength(JSON.stringify(value))
const inWords = (tool: Tool): Tool => pick(tool, ['name', 'title', 'description']) as Tool

/** Sorts the tools. If they exceed the limits, gives up their schemas first and then the last tools, and says so. */
export const fittingTools = (listed: readonly JsonObject[]): Pick<Detection, 'tools' | 'problem'> => {
  const whole = listed
    .filter(isTool)
    .sort((a, b) => compareText(a.name, b.name))
    .slice(0, LIMITS.toolsMax)
  const isStorable = (tool: Tool): boolean => isWellFormedJson([tool])
  const fits = bytesOf(whole.filter(isStorable)) <= LIMITS.contentBytesMax
  const shortened = whole.map((tool) => (fits && isStorable(tool) ? tool : inWords(tool))).filter(isStorable)
  let bytes = 1
  const tools = shortened.filter((tool) => {
    bytes += bytesOf(tool) + 1
    return bytes <= LIMITS.contentBytesMax
  })
  const problems = [
    ...(tools.length < listed.length ? [`only ${tools.length} of ${listed.length} tools are listed`] : []),
    ...(fits && whole.every(isStorable) ? [] : ['schemas are left out']),
  ]
  if (problems.length === 0) return { tools }
  return { tools, problem: `${problems.join(', and ')}: a record holds ${LIMITS.toolsMax} well-formed tools in 1 MiB` }
}
