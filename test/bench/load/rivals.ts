/** Sends the load of `rivals` to one server. Messages are prepared and signed before the measurement. */
import { agentdns } from './rivals/agentdns.ts'
import { consul } from './rivals/consul.ts'
import { etcd } from './rivals/etcd.ts'
import { eureka } from './rivals/eureka.ts'
import { type Lane, type LoadClient, type LoadDone, type LoadTarget, runLanes, type Work } from './rivals/lane.ts'
import { rollcall } from './rivals/rollcall.ts'

const CLIENTS = { rollcall, etcd, consul, agentdns, eureka } satisfies Record<string, LoadClient>

export type ServerName = keyof typeof CLIENTS

export type LoadCommand =
  | { readonly type: 'prepare'; readonly server: ServerName; readonly work: Work; readonly target: LoadTarget }
  /** Runs the prepared work until the time is over, `messagesMax` were sent or no message is left. */
  | { readonly type: 'run'; readonly seconds: number; readonly messagesMax?: number }

export interface LoadPrepared {
  /** False if the server has no such function. */
  readonly isPossible: boolean
}

let lanes: readonly Lane[] | undefined

const execute = async (command: LoadCommand): Promise<LoadPrepared | LoadDone> => {
  if (command.type === 'run') return runLanes(lanes ?? [], command.seconds, command.messagesMax)
  lanes = await CLIENTS[command.server].lanes(command.work, command.target)
  return { isPossible: lanes !== undefined }
}

process.on('message', (command: LoadCommand) => {
  execute(command).then(
    (answer) => process.send?.({ answer }),
    (error: unknown) => process.send?.({ error: String(error) }),
  )
})
