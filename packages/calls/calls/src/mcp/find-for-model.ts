/** `find_tools`: the search of the API, and the overview that only a model needs. */
import type { Viewer } from '@rollcall/access'
import { ANONYMOUS, type Principal } from '@rollcall/core'
import { ok, type Result } from '@rollcall/protocol'
import { FOUND_TOOLS_DEFAULT, type FoundTools, type ToolQuery, type Tools } from '../tools/tools.ts'

/** Programs read the member `tools` of every answer. Beside an overview, it is shortened if that brings the answer down to this size. */
const BYTES_WANTED = 2_400
const TO_OVERVIEW = 'find_tools without a query names all tools.'

type Asked = Omit<ToolQuery, 'limit'> & { readonly limit?: number | undefined }

export const findForModel = async (tools: Tools, asked: Asked, viewer: Viewer): Promise<Result<object>> => {
  const found = await findWithOverview(tools, asked, viewer)
  if (!found.ok) return found
  const problem = tokenProblem(viewer.caller, found.value)
  if (problem === undefined) return found
  return ok({ ...found.value, note: `${found.value.note ?? ''} Tools may be missing, because ${problem}.`.trim() })
}

/**
 * An open cluster answers without a valid token, but hides the tools that rules restrict. Searching without any token is a normal
 * use, so it is mentioned only if nothing fits.
 */
const tokenProblem = ({ id, rejection }: Principal, { tools, weak }: FoundTools): string | undefined => {
  if (rejection !== undefined) return `the node did not accept your token (${rejection.message})`
  return id === ANONYMOUS.id && (weak || tools.length === 0) ? 'you sent no token' : undefined
}

const findWithOverview = async (tools: Tools, asked: Asked, viewer: Viewer): Promise<Result<FoundTools>> => {
  const { query, service = '', limit = FOUND_TOOLS_DEFAULT, offset = 0 } = asked
  const found = await tools.find({ ...asked, limit }, viewer)
  if (!found.ok) return found
  if (found.value.weak && found.value.tools.length > 0)
    return ok({ ...found.value, note: `${found.value.note} ${TO_OVERVIEW}` })
  if (query.trim() !== '' || service.trim() !== '' || offset > 0) return found
  const overview = tools.overview(viewer)
  if (!overview.ok) return overview
  const { callable, not_callable: others, note } = overview.value
  if (Object.keys(callable).length === 0 && others === undefined) return found
  if (asked.limit !== undefined)
    return ok({ ...overview.value, ...found.value, note: `${note} ${found.value.note ?? ''}`.trim() })
  const { tools: first, instructions = {} } = found.value
  const instructionsFor = (count: number): FoundTools['instructions'] => {
    const ids = first.slice(0, count).map(({ id }) => id)
    const kept = Object.entries(instructions).filter(([service]) => ids.some((id) => id.startsWith(`${service}:`)))
    return kept.length === 0 ? undefined : Object.fromEntries(kept)
  }
  const withTools = (count: number): FoundTools => ({
    ...found.value,
    ...overview.value,
    tools: first.slice(0, count),
    instructions: instructionsFor(count),
    ...(count < first.length && { next_offset: count }),
  })
  const shortened = first.map((_, at) => withTools(first.length - at))
  return ok(shortened.find((one) => Buffer.byteLength(JSON.stringify(one)) <= BYTES_WANTED) ?? withTools(first.length))
}
