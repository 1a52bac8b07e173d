/**
 * Tokens for operator requests such as draining a node. The file (`security.admin_token_file`) has one JSON object per
 * line, with the SHA-256 of a token and never the token itself. Comments start with #. Tokens have 256 random bits, so a plain hash is safe
 * against guessing.
 */

import { createHash, randomBytes } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { holder, type Log, type Principal } from '@rollcall/core'
import { ADMIN_TOKEN_FILE } from '@rollcall/data'
import type { TokenSource } from '@rollcall/http'
import { makeUserFolder, readTextFile, writeUserFile } from '@rollcall/identity/node'
import { cutText, isJsonObject, jsonProblem, ok, type Result } from '@rollcall/protocol'
import type { NodeConfig } from '@rollcall/settings'

type TokenScope = 'admin' | 'read'

const SCOPES: readonly TokenScope[] = ['admin', 'read']

export interface AdminToken {
  /** Random id for `token list` and `token revoke`, independent of the token. */
  readonly id: string
  /** Hexadecimal. */
  readonly sha256: string
  readonly scope: TokenScope
  /** ISO time. */
  readonly createdAt: string
  readonly note: string
}

/** Begins every token that holds at one node only. */
export const NODE_TOKEN_PREFIX = 'rca_'
const TOKEN_BYTES = 32
const ID_BYTES = 4
const NOTE_CHARS_MAX = 200
const LINE_CHARS_MAX = 4096
const TOKENS_MAX = 1000

export const adminTokenFile = ({ security, node }: Pick<NodeConfig, 'security' | 'node'>): string =>
  security.adminTokenFile || join(node.dataDir, ADMIN_TOKEN_FILE)

/**
 * Reads the tokens of a file, oldest first. Returns none if the file is missing. @throws Error that names the first
 * invalid line.
 */
export const listTokens = (file: string): readonly AdminToken[] => readLines(file).flatMap(({ token }) => token ?? [])

/** A line of the file. Changes keep the text of the other lines, with their comments. */
interface Line {
  readonly text: string
  readonly token?: AdminToken
}

const readLines = (file: string): readonly Line[] => {
  const content = existsSync(file) ? readTextFile(file).trimEnd() : ''
  return (content === '' ? [] : content.split('\n')).map((text, index) =>
    /^\s*(?:#|\/\/|$)/.test(text) ? { text } : { text, token: parseLine(text, `${file}, line ${index + 1}`) },
  )
}

/** Creates a token and appends its hash to the file. The token cannot be recovered later. */
export const mintToken = (
  file: string,
  note: string,
  scope: TokenScope = 'admin',
): { readonly token: string; readonly entry: AdminToken } => {
  const lines = readLines(file)
  if (lines.filter((line) => line.token !== undefined).length >= TOKENS_MAX)
    throw new Error(`too many tokens in ${file} (limit ${TOKENS_MAX}); revoke unused ones`)
  const token = NODE_TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  const entry = {
    id: randomBytes(ID_BYTES).toString('hex'),
    sha256: digestOf(token),
    scope,
    createdAt: new Date().toISOString(),
    note: cutText(note, NOTE_CHARS_MAX),
  }
  const { createdAt, ...rest } = entry
  writeLines(file, [...lines, { text: JSON.stringify({ ...rest, created_at: createdAt }) }])
  return { token, entry }
}

/**
 * Removes a token from the file. Returns false for an unknown id. Running nodes apply the change at the next request.
 */
export const revokeToken = (file: string, id: string): boolean => {
  const lines = readLines(file)
  const kept = lines.filter(({ token }) => token?.id !== id)
  if (kept.length === lines.length) return false
  writeLines(file, kept)
  return true
}

/** Verifies tokens against a file and reloads it after changes. */
export class AdminTokens implements TokenSource {
  readonly #file: string
  readonly #log: Log
  #version = ''
  #isInvalid = false
  #holders: ReadonlyMap<string, Principal> = new Map()

  constructor(init: { readonly file: string; readonly log: Log }) {
    this.#file = init.file
    this.#log = init.log
  }

  /** Returns undefined for an invalid token, and for every token if the file is missing or invalid. */
  check(token: string): Result<Principal> | undefined {
    if (!token.startsWith(NODE_TOKEN_PREFIX)) return undefined
    this.#refresh()
    const principal = this.#holders.get(digestOf(token))
    return principal && ok(principal)
  }

  /** Names the file from the first request that has found it invalid, until it is corrected. */
  failure(): string | undefined {
    if (this.#isInvalid) this.#refresh()
    return this.#isInvalid ? `${this.#file}, and rejects the tokens in it` : undefined
  }

  #refresh(): void {
    const version = versionOf(this.#file)
    if (version === this.#version) return
    this.#version = version
    this.#isInvalid = false
    try {
      this.#holders = new Map(
        listTokens(this.#file).map(({ id, sha256, scope, note }) => [
          sha256,
          holder({ subject: `token:${id}`, note, scopes: [scope], teams: [], isLocal: true }),
        ]),
      )
    } catch (error) {
      this.#holders = new Map()
      this.#isInvalid = true
      this.#log.error('invalid admin token file; rejecting all admin requests', { file: this.#file, error })
    }
  }
}

const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')

/** Identifies the current version of the file, its permissions included: the node may only now be able to read it. */
const versionOf = (file: string): string => {
  const stats = statSync(file, { throwIfNoEntry: false })
  return stats === undefined ? 'none' : `${stats.ino} ${stats.ctimeMs} ${stats.size}`
}

const parseLine = (line: string, place: string): AdminToken => {
  const invalid = (cause: string): Error =>
    new Error(`invalid admin token in ${place}; create one with: rollcall token mint (${cause})`)
  if (line.trim().startsWith(NODE_TOKEN_PREFIX)) throw invalid('the line is a token, and the file holds only hashes')
  // A text in the object may contain a # too.
  const json = /^(?:"(?:[^"\\]|\\.)*"|[^"#])*(?=#)/.exec(line.slice(0, LINE_CHARS_MAX))?.[0] ?? line
  const problem = jsonProblem(json)
  if (problem !== undefined) throw invalid(problem.replace('line 1, ', ''))
  const fields: unknown = JSON.parse(json)
  if (!isJsonObject(fields)) throw invalid('the line is not a JSON object')
  const { id, sha256: hash, scope: name = 'admin', created_at, note } = fields
  const scope = SCOPES.find((known) => known === String(name).trim().toLowerCase())
  const sha256 = String(hash).trim().toLowerCase()
  if (typeof id !== 'string') throw invalid('id is not a text')
  if (!/^[0-9a-f]{64}$/.test(sha256)) throw invalid('sha256 is not 64 hexadecimal digits')
  if (scope === undefined) throw invalid(`scope is not one of ${SCOPES.join(', ')}`)
  return {
    id,
    sha256,
    scope,
    createdAt: typeof created_at === 'string' ? created_at : '',
    note: typeof note === 'string' ? note : '',
  }
}

const writeLines = (file: string, lines: readonly Line[]): void => {
  makeUserFolder(dirname(file))
  writeUserFile(file, lines.map(({ text }) => `${text}\n`).join(''), { isPrivate: true })
}
