import type { SecretPaths } from '@rollcall/watcher/command'
import type { Context } from '../program/context.ts'

interface Named {
  readonly file?: string
  readonly developerKey?: string
  readonly agentKey?: string
}

/** Returns the files with secrets that the command line and the environment of `rollcall run` name. */
export const secretPathsOf = (context: Context, { file, developerKey, agentKey }: Named): SecretPaths => ({
  "the token's file": context.tokenFile?.path,
  "the watcher's key": context.keyPath,
  'the key of the owner': developerKey && context.path(developerKey, '--developer-key'),
  'the key of the agent': agentKey && context.path(agentKey, '--agent-key'),
  // It may have keys, and whoever can write it can run programs.
  "the watcher's file": file && context.path(file, '--file'),
  'the login for Kubernetes': context.environment.KUBECONFIG,
})
