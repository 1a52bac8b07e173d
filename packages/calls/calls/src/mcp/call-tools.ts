/** Tools with which a language model finds and calls the tools of others. Their list is fixed, because clients keep it. */
import type { WrittenObject } from '@rollcall/protocol'
import {
  asOneLine,
  callJsonProblem,
  fail,
  isJsonObject,
  isStateless,
  LIMITS,
  parseCallJson,
  textAt,
} from '@rollcall/protocol'
import { z } from 'zod'
import { inUsualForm } from '../requests/result-bytes.ts'
import { FOUND_TOOLS_DEFAULT, FOUND_TOOLS_MAX } from '../tools/tools.ts'
import { findForModel } from './find-for-model.ts'
import { type Asker, type McpResult, type OwnTool, ownTool, resultOf } from './own-tool.ts'

const FindInput = z.object({
  query: z
    .string()
    .max(LIMITS.queryCharsMax)
    .describe('One step of the task, in plain words. Empty gives an overview of all services and tools.')
    .default(''),
  limit: z.number().int().min(1).max(FOUND_TOOLS_MAX).optional().meta({ default: FOUND_TOOLS_DEFAULT }),
  offset: z.number().int().min(0).optional().catch(undefined).meta({ description: 'Skips this many tools.' }),
  service: z.string().max(1_500).optional().describe('Returns only tools of this service, such as payments/ledger.'),
})
const Id = z.string().max(1_500).describe('An id from find_tools, such as payments/ledger:list_invoices.')
const DescribeInput = z.object({ id: Id })
/** Strict, because arguments that a model puts beside the id would otherwise be dropped in silence. */
const CallInput = z.strictObject({
  id: Id,
  arguments: z
    .unknown()
    .optional()
    .meta({ type: 'object', additionalProperties: true, description: 'The arguments of the tool, by name.' }),
})

/** Otherwise the model of Claude Code spends a step on finding these tools, before it can find any other. */
const ALWAYS_LOADED = { 'anthropic/alwaysLoad': true }

const calling = async (input: z.infer<typeof CallInput>, asker: Asker, onlyReads: boolean): Promise<McpResult> => {
  const [{ id, arguments: given }, { message }] = [input, asker]
  // Some models write the object as a text.
  const value = typeof given === 'string' ? parseCallJson(given) : (given ?? {})
  if (!isJsonObject(value)) {
    const problem = typeof given === 'string' ? callJsonProblem(given) : 'expected an object'
    return resultOf(fail('validation_failed', `invalid arguments: ${problem}`))
  }
  const written = typeof given === 'string' ? given : given && textAt(message.text, 'params', 'arguments', 'arguments')
  const text = typeof written === 'string' ? asOneLine(written) : '{}'
  return callFor(asker, id, { text, value }, onlyReads)
}

export const callFor = async (
  asker: Asker,
  id: string,
  values: WrittenObject,
  onlyReads = false,
): Promise<McpResult> => {
  const { message, tools, selected: _, ...caller } = asker
  const result = await tools.call({ id, arguments: values, onlyReads, ...caller })
  return result.ok ? { passed: inUsualForm(result.value, isStateless(message)) } : resultOf(result)
}

export const CALL_TOOLS: readonly OwnTool[] = [
  ownTool(
    {
      name: 'find_tools',
      title: 'Find tools',
      description:
        'Finds tools for a task among all servers that run now, best first. Pass the id of a callable one to call_tool or read_tool. describe_tool has the arguments that a signature omits (…). weak: true means that no tool fits well.',
      annotations: { readOnlyHint: true },
      _meta: ALWAYS_LOADED,
    },
    FindInput,
    // Structured content would put the answer into the context of a model twice.
    async (query, asker) => resultOf(await findForModel(asker.tools, query, asker), false),
  ),
  ownTool(
    {
      name: 'describe_tool',
      title: 'Describe a tool',
      description:
        'Returns the whole definition of a tool, with the schema of its arguments. For one that is not callable, also the reason and the address of its server.',
      annotations: { readOnlyHint: true },
      _meta: ALWAYS_LOADED,
    },
    DescribeInput,
    ({ id }, asker) => resultOf(asker.tools.describe(id, asker)),
  ),
  ownTool(
    {
      name: 'read_tool',
      title: 'Call a read-only tool',
      description: 'Like call_tool, but only for tools with read_only: true. Prefer it for those.',
      annotations: { readOnlyHint: true, openWorldHint: true },
      _meta: ALWAYS_LOADED,
    },
    CallInput,
    (input, asker) => calling(input, asker, true),
  ),
  ownTool(
    {
      name: 'call_tool',
      title: 'Call a tool',
      description:
        'Calls a callable tool once and returns its own result. After wrong arguments, use describe_tool. If an error says that the call may have run, check that before you repeat it.',
      annotations: { readOnlyHint: false, destructiveHint: true, openWorldHint: true },
      _meta: ALWAYS_LOADED,
    },
    CallInput,
    (input, asker) => calling(input, asker, false),
  ),
]
