/**
 * The folder with the credentials of one watcher, each in a private file. A file is replaced whole, so a crash leaves the old or the
 * new one. Format 1 is `Saved` as JSON. Format 2 is `{format, keyId, nonce, data}`, with that JSON encrypted by AES-256-GCM.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { writeSecretFile } from '@rollcall/identity/node'
import { isJsonObject, type JsonObject, parseJsonObject } from '@rollcall/protocol'
import type { Saved } from './credential.ts'

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

export interface ReadLogin {
  readonly saved: Saved
  /** It is not encrypted, although there is a key now. */
  readonly isOutdated: boolean
}

export class LoginFiles {
  readonly folder: string
  /** The id tells a wrong key from a damaged file. */
  readonly #key: { readonly bytes: Buffer; readonly id: string } | undefined

  /** @param secret a random text, from which the key is derived. */
  constructor(folder: string, secret?: string) {
    const derived = secret && Buffer.from(hkdfSync('sha256', secret, '', 'rollcall/saved-logins/2', 40))
    this.folder = folder
    this.#key = derived ? { bytes: derived.subarray(0, 32), id: derived.toString('hex', 32) } : undefined
  }

  get exists(): boolean {
    return existsSync(this.folder)
  }

  needsOtherKey(): boolean {
    try {
      const ids = readdirSync(this.folder).flatMap((file) => this.#fieldsOf(file).keyId ?? [])
      return ids.length > 0 && !ids.includes(this.#key?.id ?? '')
    } catch {
      // The store reports a folder that cannot be read.
      return false
    }
  }

  /** Also removes the drafts of writes that a crash has cut off. @throws Error */
  list(): readonly string[] {
    const files = this.exists ? readdirSync(this.folder) : []
    for (const file of files) if (file.endsWith('.part')) rmSync(join(this.folder, file), { force: true })
    return files.filter((file) => !file.endsWith('.part'))
  }

  /** Returns undefined for a file that is damaged, unreadable or of a later release. */
  read(file: string): ReadLogin | undefined {
    const fields = this.#fieldsOf(file)
    const saved = fields.format === 2 ? this.#decrypted(fields) : fields
    const { format, endedAtMs, usedAtMs, connectedAtMs, key, grant } = saved
    const isValid =
      format === 1 &&
      [endedAtMs, usedAtMs, connectedAtMs].every(Number.isFinite) &&
      ['service', 'server', 'caller'].every((member) => typeof saved[member] === 'string') &&
      (typeof key === 'string' || (isJsonObject(grant) && isJsonObject(grant.client)))
    return isValid
      ? { saved: saved as unknown as Saved, isOutdated: saved === fields && this.#key !== undefined }
      : undefined
  }

  /** @param saved undefined removes the file. */
  async write(file: string, saved: Saved | undefined): Promise<void> {
    const path = join(this.folder, file)
    if (saved === undefined) return rm(path, { force: true })
    await mkdir(this.folder, { recursive: true, mode: 0o700 })
    await writeSecretFile(path, this.#encrypted(JSON.stringify(saved)), { overwrite: true, isOnlyWriter: true })
  }

  #fieldsOf(file: string): JsonObject {
    try {
      return parseJsonObject(readFileSync(join(this.folder, file), 'utf8')) ?? {}
    } catch {
      return {}
    }
  }

  #encrypted(text: string): string {
    if (this.#key === undefined) return text
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv(CIPHER, this.#key.bytes, nonce)
    const data = Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString('base64')
    return JSON.stringify({ format: 2, keyId: this.#key.id, nonce: nonce.toString('base64'), data })
  }

  #decrypted(fields: JsonObject): JsonObject {
    if (this.#key === undefined) return {}
    const [nonce, data] = [Buffer.from(String(fields.nonce), 'base64'), Buffer.from(String(fields.data), 'base64')]
    try {
      const cipher = createDecipheriv(CIPHER, this.#key.bytes, nonce, { authTagLength: TAG_BYTES })
      cipher.setAuthTag(data.subarray(-TAG_BYTES))
      return (
        parseJsonObject(Buffer.concat([cipher.update(data.subarray(0, -TAG_BYTES)), cipher.final()]).toString()) ?? {}
      )
    } catch {
      return {}
    }
  }
}
