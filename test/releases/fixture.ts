/** Unpacks the fixtures of releases, and compares a node with the answers that they recorded. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { fileURLToPath } from 'node:url'
import { base16, isJsonObject, type Json, type JsonObject, sha256 } from '@rollcall/protocol'

export interface Answer {
  readonly status: number
  readonly body: JsonObject
}

export interface Fixture {
  /** Contains the data directories `n1` to `n3`, `with-key.backup` and `without-key.backup`. */
  readonly folder: string
  /** The rest describes `n1`. */
  readonly nodeId: string
  readonly token: string
  /** From format 4 on: the token of the managed team, and the output of `rollcall audit log`. */
  readonly teamToken?: string
  readonly changes?: string
  /** From format 7 on: a child that is limited to one service. */
  readonly childToken?: string
  readonly answers: Readonly<Record<string, Answer>>
  readonly links: readonly JsonObject[]
}

export const archiveOf = (release: string): string =>
  fileURLToPath(new URL(`fixtures/${release}/data.tar.gz`, import.meta.url))

/** Unpacks a fixture to a folder that is deleted after the test. */
export const unpack = (t: TestContext, release: string): Fixture => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-release-'))
  t.after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  execFileSync('tar', ['-xzf', archiveOf(release), '-C', folder])
  return { folder, ...JSON.parse(readFileSync(join(folder, 'answers.json'), 'utf8')) }
}

export const get = async (url: string, path: string): Promise<Answer> => {
  const response = await fetch(url + path)
  return { status: response.status, body: await response.json() }
}

/** A node whose members are away cannot say otherwise that an entity is unknown. */
const queryOf = (path: string): string => (path.startsWith('/v1/entities/') ? '?consistency=local' : '')

export const answersOf = async (url: string, paths: readonly string[]): Promise<Fixture['answers']> =>
  Object.fromEntries(await Promise.all(paths.map(async (path) => [path, await get(url, path + queryOf(path))])))

/** Members that depend on the date, the node or the clock that ordered the writes, and two whose content was corrected. */
const VARYING =
  /_at$|^(as_of|status|stamp|incarnation|attendant|home_node|home_registry|last_heartbeat|suspect|state|cause|since|inactive_reason|uptime_percent|flapping|down|idle|not_callable|node_id|url|handle_error)$/

/** Returns the members of `value` that `shape` has too, because later releases add members. */
const stable = (value: Json | undefined, shape: Json | undefined): Json | undefined => {
  if (Array.isArray(value) && Array.isArray(shape)) return value.map((one, i) => stable(one, shape[i]) ?? null)
  if (!isJsonObject(value) || !isJsonObject(shape)) return value
  // A team counts its instances, which expire.
  const isCount = (name: string): boolean => name === 'entities' && typeof shape[name] === 'number'
  const names = Object.keys(shape).filter((name) => !VARYING.test(name) && !isCount(name))
  return Object.fromEntries(names.map((name) => [name, stable(value[name], shape[name]) ?? null]))
}

/** A tombstone may be purged by now. Without its members, a node cannot say that a developer is unknown. */
const isAbsent = (path: string, status: number): boolean =>
  status === 404 || status === 410 || (status === 503 && path.startsWith('/v1/developers/'))

export const assertAnswers = async (url: string, expected: Fixture['answers']): Promise<void> => {
  const actual = await answersOf(url, Object.keys(expected))
  const comparable = (answers: Fixture['answers']): unknown =>
    Object.entries(answers).map(([path, { status, body }]) => [
      path,
      status === 200 ? stable(body, expected[path]?.body) : isAbsent(path, status) ? 'absent' : status,
    ])
  assert.deepEqual(comparable(actual), comparable(expected))
}

/** Returns the hash of each file in a folder. */
export const contentOf = (folder: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .sort()
      .map((path) => [
        path,
        statSync(join(folder, path)).isFile() ? base16(sha256(readFileSync(join(folder, path)))) : '',
      ]),
  )
