import type { Connection } from '@rollcall/connection'
import type { Terminal } from '@rollcall/terminal'
import type { SecretPaths } from '@rollcall/watcher/command'

interface Named {
  readonly file?: string
  readonly developerKey?: string
  readonly agentKey?: string
}

/** Returns the files with secrets that the command line and the environment of `rollcall run` name. */
export const secretPathsOf = (
  terminal: Terminal,
  connection: Connection,
  { file, developerKey, agentKey }: Named,
): SecretPaths => ({
  "the token's file": connection.given.file?.path,
  "the watcher's key": connection.keyFile.path,
  'the key of the owner': developerKey && terminal.path(developerKey, '--developer-key'),
  'the key of the agent': agentKey && terminal.path(agentKey, '--agent-key'),
  // It may have keys, and whoever can write it can run programs.
  "the watcher's file": file && terminal.path(file, '--file'),
  'the login for Kubernetes': terminal.environment.KUBECONFIG,
})
