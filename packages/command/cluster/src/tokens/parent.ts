/** A parent is a token with the scope `mint` and a key file. It creates narrower tokens without the cluster key. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { TokenJson } from '@rollcall/answers'
import { type Connection, clusterKey, type DataOptions, describeToken, tokenWithoutLogin } from '@rollcall/connection'
import { generateSeed, keyPairOf, nativeSigner, writeKeyFile } from '@rollcall/identity/node'
import { base64, CLUSTER_TOKEN_PREFIX, hashOfToken, type Signer, tokenIdOf, withoutTeamKey } from '@rollcall/protocol'
import { homeOf, UsageError } from '@rollcall/terminal'

export interface Parent {
  /** The whole text, which may have the key of a team. */
  readonly token: string
  readonly rights: TokenJson
  readonly signer: Signer
}

/** `ROLLCALL_KEY` does not count here, because it names the key of a developer. */
const keyPathOf = (connection: Connection, tokenId: string): string =>
  connection.keyFile.isOption
    ? connection.keyFile.path
    : join(homeOf(connection.surroundings.environment), '.rollcall', 'parents', `${tokenId}.json`)

/** Each parent gets a key of its own, so that a successor shuts out a thief of the old one. */
export const createParentKey = async (
  connection: Connection,
  tokenId: string,
): Promise<{ readonly path: string; readonly publicKey: Uint8Array }> => {
  const path = keyPathOf(connection, tokenId)
  const pair = keyPairOf(generateSeed())
  const written = await writeKeyFile(path, pair).catch((error: Error) => {
    throw new UsageError(`cannot write the key of the new token: ${error.message}. Name another file with --key.`)
  })
  if (!written.ok) throw new UsageError(`${path} exists, and a parent needs a new key. Name another file with --key.`)
  return { path, publicKey: pair.publicKey }
}

/** Returns the user's token, if it could be a parent, and the options do not name the cluster key instead. */
const candidateOf = (connection: Connection, options: DataOptions) => {
  const token = tokenWithoutLogin(connection)
  if ((options.data ?? options.config) !== undefined || !token?.startsWith(CLUSTER_TOKEN_PREFIX)) return undefined
  const id = tokenIdOf(hashOfToken(withoutTeamKey(token)))
  const path = keyPathOf(connection, id)
  return { token, id, path, hasKey: connection.keyFile.isOption || existsSync(path) }
}

/** Returns true if the user has a token and a key file for it. Only a node can tell whether they are valid. */
export const hasParent = (connection: Connection, options: DataOptions): boolean =>
  candidateOf(connection, options)?.hasKey === true

/**
 * Returns the parent that signs the new token, or undefined if the cluster key does. That is the user's token if its key file
 * is there, unless the options name the cluster key, or the new token is a parent itself.
 */
export const findParent = async (
  connection: Connection,
  options: DataOptions,
  makesParent: boolean,
): Promise<Parent | undefined> => {
  const candidate = candidateOf(connection, options)
  if (candidate === undefined) return undefined
  const { token, id, path, hasKey } = candidate
  if (makesParent || !hasKey) {
    const hint = makesParent
      ? 'Only the cluster key gives the scope mint.'
      : `If your token has the scope mint, pass its key file as --key, or put it at ${path}.`
    await clusterKey(connection, options).catch((error: unknown) => {
      throw error instanceof UsageError ? new UsageError(`${error.message} ${hint}`) : error
    })
    if (connection.credential({ isPrivileged: true }).kind !== 'init')
      connection.surroundings.note(
        `using the cluster key on this machine, so the new token is no child of your token ${id}`,
      )
    return undefined
  }
  const rights = await describeToken(connection, token)
  if (rights.public_key === undefined)
    throw new UsageError(
      `the token ${id} lacks the scope mint, so it cannot create tokens. To use the cluster key, pass --data DIR.`,
    )
  if (!existsSync(path)) throw new UsageError(`${path} does not exist; pass the key file of the token ${id} as --key.`)
  const { publicKey, seed } = await connection.keyFile.read(path)
  if (base64(publicKey) !== rights.public_key) throw new UsageError(`${path} is not the key of the token ${id}.`)
  return { token, rights, signer: nativeSigner(seed) }
}
