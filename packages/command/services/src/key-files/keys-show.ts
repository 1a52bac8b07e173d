import type { Invocation } from '@rollcall/connection'
import type { Command } from 'commander'
import { keyFacts, keyView } from './identity.ts'

/** `rollcall keys show`: prints the public key and the ids derived from it. */
export const keysShow = (command: Command) => {
  command.description('show the public key and the ids derived from it')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const path = connection.keyFile.path
    const view = keyView(await connection.keyFile.read(path), path)
    terminal.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
  }
}
