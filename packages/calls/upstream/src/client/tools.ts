/** Turns what a server says about its tools into a list that a record can hold. */
import {
  compareText,
  isWellFormedJson,
  type Json,
  type JsonObject,
  LIMITS,
  quoteText,
  type Tool,
} from '@rollcall/protocol'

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

/** The list of tools is one level, and the record that holds it another. */
const TOOL_DEPTH_MAX = LIMITS.jsonDepthMax - 2

const isShallow = (value: unknown, levels: number): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (levels > 0 && Object.values(value).every((member) => isShallow(member, levels - 1)))

export const isStorable = (tool: Tool): boolean => isShallow(tool, TOOL_DEPTH_MAX) && isWellFormedJson(tool)

/** Leaves out only the members that no record can hold. */
const storablePart = (tool: Tool): Tool =>
  Object.fromEntries(
    Object.entries(tool).filter(([member, value]) => member === 'name' || isStorable({ name: '', [member]: value })),
  ) as Tool

/** Sorts the tools. If they exceed the limits, gives up their schemas first and then the last tools, and says so. */
export const fittingTools = (listed: readonly JsonObject[]): { tools: readonly Tool[]; problem?: string } => {
  const whole = listed
    .filter(isTool)
    .sort((a, b) => compareText(a.name, b.name))
    .slice(0, LIMITS.toolsMax)
  const odd = whole.filter((tool) => !isStorable(tool))
  const storable = odd.length === 0 ? whole : whole.map(storablePart).filter(isStorable)
  const fits = bytesOf(storable) <= LIMITS.contentBytesMax
  const shortened = fits ? storable : storable.map(inWords)
  let bytes = 1
  const tools = shortened.filter((tool) => {
    bytes += bytesOf(tool) + 1
    return bytes <= LIMITS.contentBytesMax
  })
  const problems = [
    ...(tools.length < listed.length ? [`only ${tools.length} of ${listed.length} tools are registered`] : []),
    ...(fits ? [] : ['schemas are left out']),
    ...(fits && odd[0] !== undefined ? [`a schema of ${quoteText(odd[0].name)}${others(odd)} is left out`] : []),
  ]
  if (problems.length === 0) return { tools }
  const limits = `${LIMITS.toolsMax} well-formed tools of ${TOOL_DEPTH_MAX} levels in 1 MiB`
  return { tools, problem: `${problems.join(', and ')}: a record holds ${limits}` }
}

const others = ({ length }: readonly Tool[]): string => (length === 1 ? '' : ` and of ${length - 1} more`)
