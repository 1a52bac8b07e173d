/** A server can show each role other tools, so the registered list has those of all members of the team. */
import type { Tool } from '@rollcall/protocol'
import { type ServerLogins, WatcherAccess } from '@rollcall/serving'
import { fittingTools, withoutSecrets } from '@rollcall/upstream'
import type { Detection, Probe } from '../probes/types.ts'

interface Reading {
  /** The names that were known without this member. */
  readonly known: string
  readonly added: readonly Tool[]
  readonly atMs: number
}

/** Of members who add no tool. Each takes a session or a process, so the next reading goes on with the others. */
const AT_ONCE = 10
/** Most members add nothing, and are then asked only once a day. */
const SPARED_MS = 86_400_000

/** By credential. */
const readings = new WeakMap<object, Reading>()

/** @param found what the first reader has got. Its definition of a tool counts. */
export const withToolsOfOthers = async (
  found: Detection,
  probe: Probe,
  logins: ServerLogins,
  signal: AbortSignal,
): Promise<Detection> => {
  if (found.tools === undefined || found.agent !== undefined || found.kind === 'http') return found
  const tools = new Map(found.tools.map((tool) => [tool.name, tool]))
  let left = AT_ONCE
  for (const credential of logins.readers().slice(1)) {
    const [known, before] = [[...tools.keys()].sort().join(), readings.get(credential)]
    const isSpared = before?.known === known && before.added.length === 0 && performance.now() - before.atMs < SPARED_MS
    if (!isSpared && !credential.isRefused && !signal.aborted && (before?.added.length || left > 0)) {
      const access = new WatcherAccess(logins, credential)
      const listed = withoutSecrets(await probe.read(signal, access), access.secrets).tools
      // A reading that was given up must not spare this member for a day.
      if (signal.aborted) break
      const added = listed?.filter(({ name }) => !tools.has(name)) ?? before?.added ?? []
      if (added.length === 0) left--
      readings.set(credential, { known, added, atMs: performance.now() })
    }
    for (const tool of readings.get(credential)?.added ?? []) if (!tools.has(tool.name)) tools.set(tool.name, tool)
  }
  return tools.size > found.tools.length ? { ...found, ...fittingTools([...tools.values()]) } : found
}
