/** Converts startup failures to messages that say what to do. */
import { StoreError } from '@rollcall/core'
import { NodeKeyError, storeSentence } from '@rollcall/data'
import { ListenError, listenError } from '@rollcall/http'
import type { Config } from './config/index.ts'
import { ClusterKeyError } from './membership/cluster-key.ts'

export class StartError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'StartError'
  }
}

/** Step of the startup that failed. */
export type Stage =
  'data directory' | 'membership' | 'mesh settings' | 'state' | 'mesh.listen' | 'http.tls_certificate_file' | 'modules'

/** Creates the error for a failed stage. */
export const startError = (stage: Stage, error: unknown, config: Config): StartError =>
  new StartError(sentence(stage, error, config), { cause: error })

const sentence = (stage: Stage, error: unknown, config: Config): string => {
  if (error instanceof StartError) return error.message
  if (error instanceof NodeKeyError || error instanceof ClusterKeyError || error instanceof ListenError)
    return error.message
  if (error instanceof StoreError) return storeSentence(error, config.node.dataDir)
  if (stage === 'mesh.listen') return listenError(`mesh.listen ${config.mesh.listen}`, error).message
  const [reason] = (error instanceof Error ? error.message : String(error)).split('\n')
  return stage === 'data directory'
    ? `cannot use data directory ${config.node.dataDir}: ${reason}`
    : `failed to start (${stage}): ${reason}`
}
