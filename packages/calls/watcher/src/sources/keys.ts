/** Reads a service from the `rollcall.*` keys of something that runs: labels of a container, annotations of a Service. */
import { isIP } from 'node:net'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import type { Environment } from '../input.ts'
import type { Scope, Target } from '../target.ts'
import { requireSwitch } from './members.ts'
import { parseService, type Spelling } from './service.ts'

export const PREFIX = 'rollcall.'
export const IN_KEYS: Spelling = {
  nameOf: (member) => PREFIX + member,
  knowsStarts: true,
  others: ['enable', 'port', 'path', 'network'],
  // Others write these keys. They must not make the watcher send its other variables to them.
  variablePrefix: 'CHECK_',
  optionNames: {
    name: `${PREFIX}name`,
    path: `${PREFIX}path`,
    check: `${PREFIX}check`,
    headers: `${PREFIX}headers.NAME`,
    env: '',
    wholeUrl: `set it as both ${PREFIX}url and ${PREFIX}connect`,
    privateTools: `${PREFIX}private_tools=true`,
  },
}

export type Keys = Readonly<Record<string, string>>

/** What the platform knows about the thing that has the keys. */
export interface Place {
  readonly name: string
  readonly id: string
  /** Where the name is unique. */
  readonly scope: Scope | undefined
  /** Called only if no key gives the URL. @throws ServiceError */
  origin(port: string | undefined, network: string | undefined): string
}

export const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})

export const objectsIn = (value: Json | undefined): readonly JsonObject[] =>
  Array.isArray(value) ? value.filter(isJsonObject) : []

/** Returns the keys that have this prefix, without it. */
export const keysBelow = (all: JsonObject, prefix: string): Keys =>
  Object.fromEntries(
    Object.entries(all).flatMap(([key, value]) =>
      key.startsWith(prefix) ? [[key.slice(prefix.length), String(value).trim()]] : [],
    ),
  )

/** One quoted value, or a list of them. */
const QUOTED = /^\[?(?:\s*(?:"[^"]*"|'[^']*')\s*(?:,|(?=\]?$)))+\]?$/

/** In Compose's list form, as in `- rollcall.enable="false"`, the quotes become part of the value. */
const unquoted = (value: string): string =>
  QUOTED.test(value) ? (value.match(/"[^"]*"|'[^']*'/g) ?? []).map((item) => item.slice(1, -1).trim()).join(',') : value

/** Returns our keys without their prefix, or undefined if the thing is not to be listed. @throws ServiceError */
export const ownKeys = (all: JsonObject): Keys | undefined => {
  const written = Object.entries(keysBelow(all, PREFIX))
  const own = Object.fromEntries(written.map(([key, value]) => [key, unquoted(value)]))
  return written.length > 0 && requireSwitch(`${PREFIX}enable`, own.enable ?? 'true') ? own : undefined
}

/** @throws ServiceError */
export const targetOfKeys = (own: Keys, place: Place, environment: Environment): Target => {
  const { enable: _, port, path = '', network, ...rest } = own
  const parameters = keysBelow(own, 'login_parameters.')
  const written = {
    name: place.name,
    id: place.id,
    ...Object.fromEntries(Object.entries(rest).filter(([key]) => !/^(?:labels|headers|login_parameters)\./.test(key))),
    url: rest.url ?? place.origin(port, network) + path.replace(/^(?=[^/])/, '/'),
    labels: keysBelow(own, 'labels.'),
    headers: keysBelow(own, 'headers.'),
    ...(Object.keys(parameters).length > 0 && { login_parameters: parameters }),
  }
  const target = parseService(written, environment, { spelling: IN_KEYS })
  const idle = rest.url === undefined ? [] : ['port', 'path', 'network'].filter((key) => own[key])
  const host = rest.url === undefined && URL.canParse(written.url) ? new URL(written.url).hostname : ''
  return {
    ...target,
    ...((isIP(host) !== 0 || host.startsWith('[')) && { internalHost: host }),
    place: place.scope?.name ?? '',
    scope: rest.name === undefined ? place.scope : undefined,
    warnings: [...target.warnings, ...idle.map((key) => `${PREFIX}${key} has no effect beside ${PREFIX}url`)],
  }
}
