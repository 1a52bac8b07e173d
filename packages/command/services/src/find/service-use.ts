/** Tells the person whether they can use a service, and what to run if a step is missing. */
import type { ConnectionListJson } from '@rollcall/answers'
import { RollcallError, type Service } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { shellQuote } from '@rollcall/terminal'
import { needsOwnAccount, useOf, wayOf } from '@rollcall/utils/service-use'
import { fullNameOf } from '../words/service.ts'

/** Returns undefined if the service is neither offered nor exposed. */
export const useSentence = async (connection: Connection, service: Service): Promise<string | undefined> => {
  const calls = wayOf(service)
  if (calls?.allowed === undefined) return undefined
  const account = needsOwnAccount(calls) ? await connectionAt(connection, service) : undefined
  const { kind, sentence } = useOf(calls, {
    isCaller: connection.hasTokenOrLogin || connection.nodeToken(connection.client().registry) !== undefined,
    connection: account,
  })
  if (kind === 'connect') return `${sentence} Run \`rollcall login ${shellQuote(fullNameOf(service))}\`.`
  if (kind !== 'log_in') return sentence
  return `${sentence} Run \`rollcall login\`, or set ROLLCALL_TOKEN.`
}

const connectionAt = async (connection: Connection, { service_id: service }: Service): Promise<string | undefined> => {
  try {
    const answer = await connection.client().read(`/v1/connections?${new URLSearchParams({ service })}`)
    return (answer as unknown as ConnectionListJson).connections[0]?.state
  } catch (error) {
    // The sentence then says only that the service asks for an account.
    if (error instanceof RollcallError) return undefined
    throw error
  }
}
