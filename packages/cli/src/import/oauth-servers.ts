/** Finds the servers of an editor at which it logs in by OAuth. Its file does not say so, and its tokens stay with it. */
import { detectOAuth, Gate } from '@rollcall/watcher/file'
import type { Context } from '../program/context.ts'
import type { Draft } from './found.ts'

const AT_ONCE = 8

/** @param known the URLs that earlier imports have found, so that a server which is down for a moment keeps its login. */
export const findOAuthServers = async (
  context: Context,
  drafts: readonly Draft[],
  known: Set<string>,
): Promise<ReadonlySet<Draft>> => {
  const gate = new Gate(AT_ONCE)
  const found = new Set<Draft>()
  const ask = async (draft: Draft): Promise<void> => {
    const { members, secrets, name } = draft
    const key = JSON.stringify([members.url, members.connect, Object.values(secrets)])
    const entry = JSON.parse(JSON.stringify({ ...members, name }))
    if (!known.has(key) && !(await detectOAuth(entry, { ...context.environment, ...secrets }))) return
    known.add(key)
    found.add(draft)
  }
  const remote = drafts.filter(
    ({ program, members }) => program === undefined && members.protocol === 'mcp' && members.headers === undefined,
  )
  await Promise.all(remote.map((draft) => gate.pass(() => ask(draft))))
  return found
}
