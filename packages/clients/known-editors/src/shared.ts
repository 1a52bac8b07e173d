/** What several editors have in common. */
import type { EditorClient, Headers, Layer, Machine, Restrictions, Rules } from './editor.ts'
import { matches, mayMatch } from './patterns.ts'
import { type JsonObject, wordsIn } from './values.ts'

export const TOKEN_VARIABLE = 'ROLLCALL_TOKEN'
export const BRACES = `\${${TOKEN_VARIABLE}}`
export const ENV = `\${env:${TOKEN_VARIABLE}}`

export const typed = (type: string) => (url: string, headers: Headers) => ({ type, url, headers })
export const untyped = (url: string, headers: Headers): object => ({ url, headers })

/** Each editor keeps the host and the path that it would choose itself. */
export const withRedirect =
  (uri: string) =>
  ({ client_id: clientId, port }: EditorClient): object => ({
    oauth: { clientId, redirectUri: port && uri.replace('PORT', `${port}`) },
  })

export const stdio = (command: string, args: readonly string[]): JsonObject => ({ type: 'stdio', command, args })

export const OWN: Layer = { in: 'own' }
export const inProject = (...files: readonly string[]): readonly Layer[] =>
  files.map((file) => ({ in: 'project', file }))
export const projectFirst = (...files: readonly string[]): readonly Layer[] => [...inProject(...files), OWN]

/** For editors that ignore the case of names. */
export const folded = (name: string): string => name.trim().toLowerCase()

/** Returns the folder of the person's settings in VS Code, which its extensions use too. */
export const codeFolderOf = ({ environment, home, apps, exists, join }: Machine): string => {
  // Under WSL, over SSH and in a container, VS Code runs a server that has its own settings.
  const desktop = join(apps, 'Code')
  const server = join(home, '.vscode-server')
  const isRemote = exists(server) && (!exists(desktop) || environment.SSH_CONNECTION || environment.WSL_DISTRO_NAME)
  return isRemote ? join(server, 'data', 'User') : join(desktop, 'User')
}

/** An agent of Kiro or Amazon Q lists what it may use, such as `@mail` or `@mail/list`. */
const ofAgent: Rules = (draft, { tools }, file) => {
  const prefix = `@${draft.name}/`
  const patterns = wordsIn(tools).map((one) => (one === `@${draft.name}` ? `${prefix}*` : one))
  if (!Array.isArray(tools) || patterns.some((one) => one.endsWith('*') && matches(one, prefix))) return
  if (!patterns.some((one) => mayMatch(one, prefix))) draft.withheld ??= `${file} lists none of its tools`
  draft.hidden.push((tool) => !patterns.some((one) => matches(one, prefix + tool)))
}

export const AGENT_RESTRICTIONS: Restrictions = { files: ({ file, original }) => [file, original], apply: ofAgent }
