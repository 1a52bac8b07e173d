/** Finds what a script reads from the result of a tool, so that the replay can compare it with that of the releases. */
import { canonicalJson, parseJsonObject } from '@rollcall/protocol'
import type { Case, Outcome } from './table.ts'

/** The texts of rollcall's own tools have times and ports, and may gain fields. */
const OWN_TOOL = /"name":"(?:search_agents|get_agent|find_tools|describe_tool)"/

/** Takes a JSON body, or the last message of a stream of events or lines. */
const resultIn = (body: string) => parseJsonObject(body.match(/\{.*\}/g)?.at(-1) ?? '')?.result

const formOf = ({ type, text = '' }): string => (parseJsonObject(text) === undefined ? type : 'JSON')

/** Returns undefined for a case that calls no tool. Leaves out `_meta`, which is where a release may add its notes. */
export const contentOf = (one: Case, { output, stdout }: Outcome): string | undefined => {
  const varies = one.part('varies') !== undefined || OWN_TOOL.test(one.body ?? '')
  if (/(?:^| )rollcall call /.test(one.action)) return varies ? undefined : JSON.stringify(stdout)
  const { content, structuredContent, isError } = resultIn(output) ?? {}
  if (!Array.isArray(content)) return undefined
  return canonicalJson({
    content: varies ? content.map(formOf) : content,
    ...(!varies && structuredContent !== undefined && { structuredContent }),
    ...(isError && { isError }),
  })
}
