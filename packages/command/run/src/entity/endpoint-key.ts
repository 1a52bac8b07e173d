/** Chooses the key for `rollcall run --url URL` without a name. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { type KeyPair, nativeSigner } from '@rollcall/identity/node'
import { type DeveloperProof, entityIdOf, parseHttpUrl } from '@rollcall/protocol'
import { createKey, type ProfileOptions, proofFor } from '@rollcall/services'
import type { Terminal } from '@rollcall/terminal'
import { dialable, type Target } from '@rollcall/watcher/command'

const TIMEOUT_MS = 2_000

/** The URL or the command that is read. */
export type Endpoint = string | readonly string[]

/** Its hash names the key file, so another spelling here would give running servers new ids. */
export const endpointOf = ({ command, address, isUnread }: Target): Endpoint | undefined => {
  if (isUnread) return undefined
  const url = address === undefined ? undefined : parseHttpUrl(dialable(address), { ofEntity: true })
  return command ?? (url?.ok ? url.value.href : undefined)
}

/**
 * Uses the key file if the user chose it or has registered it. Otherwise each endpoint gets a key of its own beside
 * that file, so that a second server does not take the place of the first.
 */
export const endpointKey = async (
  terminal: Terminal,
  connection: Connection,
  options: ProfileOptions & { readonly key?: string; readonly expose?: string },
  endpoint: Endpoint,
): Promise<{
  readonly pair: KeyPair
  readonly developerProof: DeveloperProof | undefined
  /** The owner has registered this key before. */
  readonly sharesRecord: boolean
}> => {
  const keyPath = connection.keyFile.path
  const hash = createHash('sha256').update(JSON.stringify(endpoint)).digest('hex').slice(0, 16)
  const isChosen = Boolean(options.key ?? options.developerKey ?? terminal.environment.ROLLCALL_KEY?.trim())
  const ownPath = isChosen ? keyPath : join(dirname(keyPath), 'endpoints', `${hash}.json`)
  const hasOwn = !isChosen && (existsSync(ownPath) || Array.isArray(endpoint) || options.expose !== undefined)
  const sharesRecord = !hasOwn && existsSync(keyPath) && (await mayBeRegistered(connection, options))
  const path = sharesRecord ? keyPath : ownPath
  if (!existsSync(path)) await createKey(terminal, connection, options, path)
  const pair = await connection.keyFile.read(path)
  return { pair, developerProof: await proofFor(connection, pair, options), sharesRecord }
}

const mayBeRegistered = async (connection: Connection, { type = 'agent' }: ProfileOptions): Promise<boolean> => {
  const signer = nativeSigner((await connection.keyFile.read()).seed)
  const id = entityIdOf(type, signer.publicKey)
  try {
    await connection
      .clientOf(connection.registries.urls, signer, { timeoutMs: TIMEOUT_MS })
      .get(id, { consistency: 'local' })
    return true
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return error.code !== 'entity_not_found' && error.code !== 'entity_deregistered'
  }
}
