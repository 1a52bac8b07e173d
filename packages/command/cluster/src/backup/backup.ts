import { errorOfAnswer, proxiedFetch, RollcallError } from '@rollcall/client'
import {
  adminToken,
  type DataOptions,
  dataFolder,
  type Invocation,
  withDataOptions,
  withTokenOption,
} from '@rollcall/connection'
import type { BackupSummary } from '@rollcall/data'
import { withoutTeamKey } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { withBackups } from './backup-failure.ts'

interface Options extends DataOptions {
  readonly online?: boolean
  readonly force?: boolean
}

/**
 * `rollcall backup`: writes a node to one file. The backup of a stopped node includes its key. The backup of a running
 * node (--online) does not, because keys never travel over the network.
 */
export const backup = (command: Command) => {
  withTokenOption(withDataOptions(command.description('back up a node to a file')))
    .argument('<file>', 'file to write, readable only by its owner')
    .option(
      '--online',
      'back up the running node at --registry, without its key; needs a token with the scope backup or admin',
    )
    .option('--force', 'overwrite an existing file')
  return async ({ terminal, connection }: Invocation, text: string, options: Options): Promise<undefined> => {
    const file = terminal.path(text, 'the backup file')
    const overwrite = { overwrite: options.force === true }
    const summary = await withBackups(async ({ makeBackup, saveBackup }) => {
      if (options.online !== true) {
        const folder = await dataFolder(terminal, options)
        return terminal.progress(`backing up ${folder}`, makeBackup(folder, file, overwrite))
      }
      const token = await adminToken(
        connection,
        'A backup of a running node',
        'an admin token, or one with the scope backup',
      )
      const [registry = ''] = connection.registries.urls
      return terminal.progress(`backing up ${registry}`, saveBackup(bytesFrom(registry, token), file, overwrite))
    })
    terminal.changed(`saved the backup ${file}`)
    print(terminal, file, summary)
  }
}

const print = (terminal: Terminal, file: string, { nodeId, madeAt, hasKey, rows, bytes }: BackupSummary): void => {
  terminal.result({
    json: { file, node_id: nodeId, made_at: madeAt, has_key: hasKey, rows, bytes },
    quiet: [file],
    human: [`wrote ${file}: node ${nodeId}, ${rows} rows, ${bytes} bytes, ${hasKey ? 'with' : 'without'} its key`],
  })
  if (hasKey) terminal.note('this file contains the private key of the node: store it securely')
}

/** @throws RollcallError if the node rejects the request or is unreachable. */
async function* bytesFrom(registry: string, token: string): AsyncGenerator<Uint8Array> {
  const base = registry.replace(/\/+$/, '')
  const response = await fetched(`${base}/v1/admin/backup`, token, base)
  if (!response.ok) {
    throw errorOfAnswer({
      status: response.status,
      body: await response.text(),
      registry: base,
      retryAfter: response.headers.get('retry-after'),
    })
  }
  if (response.body !== null) yield* response.body
}

const fetched = async (url: string, token: string, registry: string): Promise<Response> => {
  try {
    return await proxiedFetch(url, { headers: { authorization: `Bearer ${withoutTeamKey(token)}` }, redirect: 'error' })
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new RollcallError('unreachable', `${registry}: ${reason}`, { registry, cause: error })
  }
}
