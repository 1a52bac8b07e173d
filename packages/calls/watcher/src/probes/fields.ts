import type { EntityFields } from '@rollcall/client'
import { cutText, FIELDS, firstSentence, LIMITS } from '@rollcall/protocol'
import { textIn } from '@rollcall/upstream'
import type { Detection } from './types.ts'

const SENTENCE_CHARS_MAX = 200

export const summaryOfInstructions = (instructions: string): string => firstSentence(instructions, SENTENCE_CHARS_MAX)

/** Returns the fields of a record for what was detected. Omits what is unknown, so that the record keeps it. */
export const detectedFields = (detection: Detection): EntityFields => {
  const { kind, transport, description, version, instructions, tools } = detection
  const name = cutText(detection.name?.replace(/[\s\p{Cc}]+/gu, ' ').trim() ?? '', LIMITS.nameCharsMax)
  // Most MCP servers describe themselves only in their instructions.
  const summary = description ?? (instructions && summaryOfInstructions(instructions))
  return {
    ...(FIELDS.name.type.problem(name, 'name') === undefined && { name }),
    ...(summary !== undefined && { summary: cutText(summary, LIMITS.summaryCharsMax) }),
    ...(version !== undefined && { version: cutText(version, LIMITS.versionCharsMax) }),
    ...((kind === 'mcp' || kind === 'a2a') && { capability_summary: { protocols: [kind] } }),
    ...(transport !== undefined && { transport }),
    ...(kind === 'a2a' && { transport: null }),
    ...(tools !== undefined && {
      tools: tools.length === 0 ? null : tools,
      instructions: instructions === undefined ? null : cutText(instructions, LIMITS.instructionsCharsMax),
    }),
  }
}

export const describeServer = (
  info: Readonly<Record<string, unknown>>,
): Pick<Detection, 'name' | 'description' | 'version'> => ({
  name: textIn(info.name) ?? textIn(info.title),
  description: textIn(info.description),
  version: textIn(info.version),
})
