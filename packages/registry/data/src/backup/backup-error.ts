/** Failed backup or restore. The message says what to do. */
export class BackupError extends Error {
  /**
   * `not_found`: the file or store is missing. `in_use`: a node is running on the data directory. `not_empty`: existing
   * data would be lost. `damaged`: the file is truncated or modified. `too_new`: a newer version wrote it.
   */
  readonly code: 'not_found' | 'in_use' | 'not_empty' | 'damaged' | 'too_new'

  constructor(code: BackupError['code'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'BackupError'
    this.code = code
  }
}
