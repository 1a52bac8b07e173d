/** Finds the services that get an entry of their own, and names those entries. */
import { RollcallError, type ServiceDetail } from '@rollcall/client'
import { type Connection, mayOnlyCall } from '@rollcall/connection'
import { type Access, entryNameOf } from '@rollcall/known-editors'
import { quoteText } from '@rollcall/protocol'
import { fullNameOf } from '@rollcall/services'
import { CommandError, EXIT, type Terminal } from '@rollcall/terminal'

interface Offered {
  readonly team: string
  readonly name: string
  /** The name that its owner gave it, if that of the service had to be longer or plainer. */
  readonly given: string | undefined
}

export const findOffered = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
  { by }: Access,
): Promise<Offered> => {
  let service: ServiceDetail
  try {
    service = await terminal.progress(`looking for ${text}`, findByEitherName(connection, text))
  } catch (error) {
    const [, team, name] = /^([^/]+)\/([^/]+)$/.exec(text) ?? []
    // Only the editor logs in, so this command may not read.
    const isHidden = by === 'login' && error instanceof RollcallError && error.code === 'unauthenticated'
    if (team === undefined || name === undefined) throw error
    if (isHidden) terminal.warn(`${text} is not checked, because this command has no token`)
    else if (await mayOnlyCall(connection, error))
      await connection.client().read(`/v1/tools?${new URLSearchParams({ service: text })}`)
    else throw error
    return { team, name, given: undefined }
  }
  const { developer_handle: team, name, instances, calls } = service
  if (team === undefined || !instances.some(({ callable }) => callable))
    throw new CommandError({
      code: 'forbidden',
      exit: EXIT.rejected,
      message: `${fullNameOf(service)} has no address at a node, because no team has made it callable. Its owner can do that with --callable, or \`callable: true\` in a file; \`rollcall info ${quoteText(text)}\` shows the address of the server`,
    })
  if (calls?.callable === false) terminal.warn(`${fullNameOf(service)} is not callable now: ${calls.cause}`)
  return { team, name, given: instances[0]?.labels?.['rollcall.name'] }
}

/** A watcher lists `fs` as `dev-fs`, and its owner knows it by the first name. */
const findByEitherName = async (connection: Connection, text: string): Promise<ServiceDetail> => {
  const client = connection.client()
  try {
    return await client.service(text)
  } catch (error) {
    if (!(error instanceof RollcallError) || error.code !== 'service_not_found' || text.includes(',')) throw error
    const { results } = await client.search({ labels: [`rollcall.name:${text}`], status: 'any' })
    const [id, other] = new Set(results.map(({ service_id: one }) => one))
    if (typeof id !== 'string' || other !== undefined) throw error
    return client.service(id)
  }
}

export interface Named extends Offered {
  /** The name of its entry. */
  readonly entry: string
}

export const named = (services: readonly Offered[]): readonly Named[] => {
  const distinct = [...new Map(services.map((one) => [`${one.team}/${one.name}`, one])).values()]
  const shortName = ({ name, given }: Offered): string => entryNameOf(given ?? name)
  return distinct.map((one) => {
    const isShared = distinct.some((other) => other !== one && shortName(other) === shortName(one))
    return { ...one, entry: isShared ? entryNameOf(`${one.team}-${one.name}`) : shortName(one) }
  })
}
