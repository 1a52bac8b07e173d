/** Finds the servers of an editor at which it logs in by OAuth. Its file does not say so, and its tokens stay with it. */

import type { Terminal } from '@rollcall/terminal'
import { detectOAuth } from '@rollcall/watcher/file'
import pLimit from 'p-limit'
import { type Draft, objectIn } from './found.ts'

const AT_ONCE = 8

/** Returns the `login` of each. @param known the URLs that earlier imports have found, so that a server which is down for a moment keeps its login. */
export const findOAuthServers = async (
  terminal: Terminal,
  drafts: readonly Draft[],
  known: Map<string, string>,
): Promise<ReadonlyMap<Draft, string>> => {
  const limit = pLimit(AT_ONCE)
  const found = new Map<Draft, string>()
  const ask = async (draft: Draft): Promise<void> => {
    const { members, secrets, name } = draft
    const key = JSON.stringify([members.url, members.connect, Object.values(secrets)])
    const entry = JSON.parse(JSON.stringify({ ...members, name }))
    const login = known.get(key) ?? (await detectOAuth(entry, { ...terminal.environment, ...secrets }))
    if (login === undefined) return
    known.set(key, login)
    found.set(draft, login)
  }
  const remote = drafts.filter(
    (draft) => draft.program === undefined && draft.members.protocol === 'mcp' && mayLogIn(draft),
  )
  await Promise.all(remote.map((draft) => limit(() => ask(draft))))
  return found
}

/** A header is usually a key, unless the entry also names a client. */
const mayLogIn = ({ members: { headers }, oauthClient }: Draft): boolean =>
  headers === undefined ||
  (oauthClient !== undefined && !Object.keys(objectIn(headers)).some((name) => /^authorization$/i.test(name)))
