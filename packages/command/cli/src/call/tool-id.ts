/** Reads the id of a tool, `SERVICE:TOOL`, as `rollcall search --tools` prints it. */
import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { isJsonObject, type JsonObject, quoteText } from '@rollcall/protocol'
import { serviceMeantBy } from '@rollcall/services'
import { CommandError } from '@rollcall/terminal'

export const describeTool = (connection: Connection, id: string, signal?: AbortSignal): Promise<JsonObject> =>
  connection.client().read(`/v1/tools/definition?${new URLSearchParams({ id })}`, { ...(signal && { signal }) })

/** The service exists, so the node's error says more than that nothing has this name. */
const ABOUT_THE_TOOL = ['tool_not_found', 'agent_offline', 'ambiguous']

/**
 * Divides a text that names no service or entity. Both names can have colons, so the node decides where.
 * @throws `failure`, that of the look-up of the whole text, if the text is no id of a tool either.
 */
export const divideToolId = async (
  connection: Connection,
  text: string,
  failure: unknown,
): Promise<{ readonly service: string; readonly tool: string }> => {
  if (!(failure instanceof CommandError && failure.code === 'entity_not_found')) throw failure
  const { tool } = await describeTool(connection, text).catch(async (error: unknown) => {
    if (!(error instanceof RollcallError)) throw failure
    if (ABOUT_THE_TOOL.includes(error.code)) throw error
    throw error.code === 'service_not_found' ? await withSuggestion(connection, text, failure) : failure
  })
  if (!isJsonObject(tool) || typeof tool.name !== 'string') throw failure
  return { service: text.slice(0, -`:${tool.name}`.length).trim(), tool: tool.name }
}

const withSuggestion = async (connection: Connection, text: string, failure: CommandError): Promise<CommandError> => {
  const service = text.slice(0, text.indexOf(':'))
  const meant = text.startsWith('zns:') ? undefined : await serviceMeantBy(connection.client(), service)
  if (meant === undefined) return failure
  const message = `no service has the name ${service}; did you mean ${quoteText(meant + text.slice(service.length))}?`
  return new CommandError({ code: failure.code, exit: failure.exit, message })
}
