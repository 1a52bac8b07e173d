/** Finds out the kind of a file, and reads its services. */
import { isJsonObject } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { fromCard } from './a2a-card.ts'
import { fromConsul } from './consul.ts'
import { fromEditor } from './editors/read.ts'
import type { Draft, Reading } from './found.ts'
import { fromServerJson } from './server-json.ts'
import { parseSource, textOf } from './syntax.ts'

/** @throws UsageError that names the file. */
export const readSource = async (reading: Reading): Promise<readonly Draft[]> => {
  const { file } = reading
  const tops = [await parseSource(textOf(file), file)].flat().filter(isJsonObject)
  const found = tops.map(
    (top) =>
      fromCard(top, reading) ?? fromServerJson(top, reading) ?? fromConsul(top, reading) ?? fromEditor(top, reading),
  )
  if (found.every((drafts) => drafts === undefined))
    throw new UsageError(
      `${file} has no MCP servers, and is not a server.json, A2A card or service definition of Consul`,
    )
  return found.flatMap(
    (drafts, at) => drafts ?? [Object.assign(reading.draft(`item ${at + 1}`), { skipped: 'it is not a service' })],
  )
}
