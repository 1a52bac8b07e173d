/** Reads `server.json` of the MCP registry, and pages of its API. */
import {
  cutText,
  isJsonObject,
  isSecretName,
  type Json,
  type JsonObject,
  KNOWN_TOKEN,
  LIMITS,
  splitUrl,
} from '@rollcall/protocol'
import { type Draft, objectIn, objectsIn, type Reading, textIn } from './found.ts'
import { mayBeSecret, setUrl } from './secrets.ts'

const isServerJson = (value: JsonObject): boolean =>
  typeof value.name === 'string' &&
  (value.packages !== undefined ||
    value.remotes !== undefined ||
    /server\.schema/.test(String(value.$schema)) ||
    /^[\w-]+\.[\w.-]+\/[\w.-]+$/.test(value.name))

/** Returns undefined for a file of another kind. */
export const fromServerJson = (top: JsonObject, reading: Reading): readonly Draft[] | undefined => {
  const rows = Array.isArray(top.servers) ? objectsIn(top.servers) : [top]
  const drafts = rows.flatMap((row) => {
    const server = isJsonObject(row.server) ? row.server : row
    return isServerJson(server) ? [readRow(reading.draft(String(server.name)), row, server, row !== top)] : []
  })
  if (drafts.length === 0) return undefined
  const { nextCursor, next_cursor } = objectIn(top.metadata)
  if (textIn(nextCursor ?? next_cursor) !== undefined)
    reading.notes.add(
      'the registry has further pages; fetch them with its nextCursor as cursor, and import all at once',
    )
  return drafts
}

const readRow = (draft: Draft, row: JsonObject, server: JsonObject, isPage: boolean): Draft => {
  const official = objectIn(objectIn(row._meta)['io.modelcontextprotocol.registry/official'])
  const said = { ...objectIn(server.version_detail), ...server, ...official }
  const version = cutText(textIn(said.version) ?? '', LIMITS.versionCharsMax)
  if (said.status === 'deleted') draft.skipped = `the registry has deleted version ${version}`
  else read(draft, server, version)
  if (said.status === 'deprecated') draft.notes.push('is deprecated in the registry')
  // Files of single servers with one name may describe several deployments.
  if (isPage || row !== server)
    draft.release = {
      name: String(server.name),
      version,
      isLatest: said.isLatest ?? said.is_latest,
      publishedAt: textIn(said.publishedAt ?? said.published_at) ?? '',
    }
  return draft
}

const read = (draft: Draft, written: JsonObject, version: string): void => {
  const server = objectIn(withoutSecrets(written, '', false, draft))
  const remotes = objectsIn(written.remotes)
  const remote = remotes.find((one) => /^https?:\/\/[^{]+$/.test(urlOf(one)))
  Object.assign(draft.members, {
    protocol: 'mcp',
    summary: textIn(server.description),
    version: version || undefined,
    transport: remotes.length === 0 ? 'stdio' : (remote?.type ?? remote?.transport_type) === 'sse' ? 'sse' : undefined,
    server_json: server,
  })
  if (remote === undefined) {
    if (remotes.length > 0) draft.notes.push('left out its check: the URL has variables; add url to check it')
    return
  }
  // A URL that lost nothing is published with the rest of the document anyway.
  const url = urlOf(remote)
  if (url === urlOf(objectsIn(server.remotes)[remotes.indexOf(remote)] ?? {})) {
    draft.members.url = url
    // Only beside `connect` does the watcher publish an id in the path.
    if (splitUrl(url)?.open !== url) draft.members.connect = url
  } else if (url === remote.url) setUrl(draft, url)
  else draft.notes.push('left out its check: the URL has a secret variable; add url to check it')
  const headers = objectsIn(objectsIn(server.remotes)[remotes.indexOf(remote)]?.headers).map(({ name }) => textIn(name))
  if (headers.length > 0) draft.notes.push(`left ${headers.join(', ')} out of its check; add headers to send them`)
}

const urlOf = (remote: JsonObject): string =>
  String(remote.url).replace(
    /\{([\w-]+)\}/g,
    (template, name: string) => textIn(objectIn(objectIn(remote.variables)[name]).default) ?? template,
  )

/** A value that only says where the user's secret goes. */
const TEMPLATE = /^(?:-e )?(?:[\w-]+[ =])?(?:\$?\{[\w:.-]+\}|<[^<>]+>)$|^-e \w+$|^$/

/** Returns true for an argument such as `--token`, whose value is the next one. */
const isSecretFlag = (argument: Json | undefined): boolean => {
  const word = textIn(isJsonObject(argument) ? argument.value : argument) ?? ''
  return /^--?[\w-]+$/.test(word) && isSecretName(word)
}

const withoutSecrets = (value: Json, path: string, isSecret: boolean, draft: Draft): Json => {
  if (typeof value === 'string') {
    const clean = isSecret && !TEMPLATE.test(value) ? '{secret}' : withoutSecretsInText(value)
    if (clean !== value) draft.notes.push(`left out a secret in ${path}`)
    return clean
  }
  if (Array.isArray(value))
    return value.map((item: Json, at) => withoutSecrets(item, `${path}[${at}]`, isSecretFlag(value[at - 1]), draft))
  if (!isJsonObject(value)) return value
  const declared = value.isSecret ?? value.is_secret
  const name = textIn(value.name ?? value.valueHint ?? value.value_hint) ?? ''
  const hides = declared === true || (declared !== false && (isSecret || isSecretName(name)))
  return Object.fromEntries(
    Object.entries(value).flatMap(([member, inner = null]) => {
      const at = path === '' ? member : `${path}.${member}`
      const isValue = member === 'value' || member === 'default'
      const isLiteral = typeof inner === 'string' && !TEMPLATE.test(inner) && !/^(?:true|false)$/.test(inner)
      const assigned = typeof inner === 'string' ? /^([\w-]+)=/.exec(inner)?.[1] : undefined
      // Members that the format does not define may hold anything, such as an editor's table of variables.
      const isFree = /(?:^|\.)(?:env|headers)$/.test(path) && mayBeSecret(member, String(inner))
      if (isLiteral && (isFree || (isValue && (hides || mayBeSecret(assigned ?? '', inner))))) {
        draft.notes.push(`left out the secret ${at}`)
        return []
      }
      return [
        [
          member,
          withoutSecrets(inner, at, path.endsWith('variables') && isJsonObject(inner) && isSecretName(member), draft),
        ],
      ]
    }),
  )
}

const withoutSecretsInText = (text: string): string =>
  text
    .replace(/^((?:-e )?(?:--?[\w-]+[ =]|\w+=))[^\s{<$]\S*$/, (all, start: string) =>
      isSecretName(start.slice(0, -1)) ? `${start}{secret}` : all,
    )
    .replace(/^(https?:\/\/)[^/\s{}]+@/, '$1')
    .replace(/^(https?:\/\/\S*?\/(?:s|keys?|tokens?|secrets?)\/)(?=[\w=-]*\d)[\w=-]{12,}(?=[/?]|$)/, '$1{secret}')
    .replace(/(?<=[?&])([\w-]+)=([^&#\s{}<>$]+)/g, (all, name: string) =>
      /^https?:/.test(text) && isSecretName(name) ? `${name}={${name}}` : all,
    )
    .replace(new RegExp(KNOWN_TOKEN, 'g'), (token) => (/x{6}|\.{3}/i.test(token) ? token : '{secret}'))
