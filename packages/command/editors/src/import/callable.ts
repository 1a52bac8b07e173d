/** What `rollcall dev --import --start` adds to the entries: the watcher runs local servers, and offers all tools. */
import { CALLBACK_PATH, CLUSTER_TOKEN_PREFIX, foldText, type JsonObject } from '@rollcall/protocol'
import { LEFT_OUT_PROGRAM } from './editors/local.ts'
import { type Draft, objectIn, objectsIn, type Program, textIn } from './found.ts'

/** The entry that `dev` printed ends up in the file that it imports. @param ports those of the nodes of `dev`. */
export const pointsAtRollcall = ({ name, members, secrets }: Draft, ports: readonly number[]): boolean => {
  const [, host, port] =
    /^https?:\/\/([^/]+?)(?::(\d+))?\/mcp(?:\/[^/]+\/[^/]+)?\/?$/.exec(textIn(members.url) ?? '') ?? []
  if (host === undefined) return false
  const isOwn = /^(?:127\.0\.0\.1|localhost|\[::1\])$/.test(host) && ports.includes(Number(port))
  return (
    isOwn || name === 'rollcall' || Object.values(secrets).some((text) => text.includes(` ${CLUSTER_TOKEN_PREFIX}`))
  )
}

/** A server that two files have is listed once, so what either editor forbids must hold. */
export const joinTwins = (drafts: readonly Draft[]): void => {
  const firsts = new Map<string, Draft>()
  for (const draft of drafts.filter(({ skipped }) => skipped === undefined)) {
    const key = JSON.stringify([foldText(draft.name), draft.members.url, draft.identity])
    const first = firsts.get(key)
    if (first === undefined) firsts.set(key, draft)
    else {
      first.hidden.push(...draft.hidden)
      if (draft.onlyTools !== undefined) first.showOnly(draft.onlyTools)
      first.withheld ??= draft.withheld
      first.twins.push(draft)
      draft.skipped = 'an earlier file has the same server, and both get its address'
    }
  }
}

/** Only the list of all its tools tells which of them are left. */
export const hidesTools = ({ onlyTools, hidden }: Draft): boolean => onlyTools === undefined && hidden.length > 0

/** It is restricted and has not told its tools, so none can be offered yet. */
export const lacksTools = (draft: Draft): boolean => hidesTools(draft) && draft.members.tools === undefined

/** Two servers of one name in an editor are not replicas. */
export const listedNameOf = ({ name, members }: Draft): string =>
  members.id === undefined ? name : `${name}-${members.id}`

/** Returns the further members of an entry. */
export const callableMembers = (draft: Draft, login?: string): JsonObject => {
  const { members, program } = draft
  if (members.protocol !== 'mcp' || (program ?? members.url ?? members.connect) === undefined) return {}
  const known = hidesTools(draft) ? objectsIn(members.tools).map((tool) => String(tool.name)) : draft.onlyTools
  const tools = known?.filter((tool) => draft.offers(tool))
  if (tools?.length === 0 && !lacksTools(draft)) draft.notes.push('is not callable: the editor hides all its tools')
  const hasLogin = members.connect !== undefined || Object.keys(objectIn(members.headers)).length > 0
  return {
    name: listedNameOf(draft),
    ...(program && programMembers(draft, program)),
    ...(hasLogin && { private_tools: true }),
    callable: tools === undefined || (tools.length > 0 && tools),
    // All tokens of `dev` are those of one person.
    ...(login && tools?.length !== 0 && { login, ...clientMembers(draft) }),
    // The editor had both before.
    ...(tools?.length !== 0 && { resources: true, roots: true }),
  }
}

const clientMembers = (draft: Draft): JsonObject => {
  if (draft.oauthClient === undefined) return {}
  const { id, secret, scopes } = draft.oauthClient
  draft.notes.push(
    `logs in as the editor's client ${id}; at its provider, add the address of the dashboard with ${CALLBACK_PATH} as a redirect URI`,
  )
  return {
    client_id: id,
    ...(secret && { client_secret: draft.variableFor('the secret of its client', 'CLIENT_SECRET', secret) }),
    ...(scopes.length > 0 && { scopes }),
  }
}

/** Any word may be a secret, so a variable stands for each. */
const programMembers = (draft: Draft, { command, environment, folder, unset }: Program): JsonObject => {
  draft.notes.splice(draft.notes.indexOf(LEFT_OUT_PROGRAM), 1)
  for (const name of unset)
    draft.notes.push(
      `starts without ${name}, which needs an input of the editor or an unset environment variable; set it in your shell`,
    )
  const [program = '', ...args] = command.map((word) => draft.variableFor('a word of its command', 'WORD', word))
  const env = Object.entries(environment).map(([name, value]) => [
    name,
    value === undefined ? null : draft.variableFor(`the value of ${name}`, name, value),
  ])
  return { command: program, args, env: Object.fromEntries(env), cwd: draft.variableFor('its folder', 'CWD', folder) }
}
