/** Holds the messages at the own address of a service to what its owner offers (R12). All else passes as it was written. */
import { methodRefusal, type Permit } from '@rollcall/access/offer'
import {
  type Callable,
  changedMessage,
  errorIn,
  errorTo,
  itemsIn,
  looseName,
  MCP_META,
  type McpMessage,
  mcpMessage,
  membersIn,
  objectAt,
  objectText,
  RPC_CODE,
  type Serves,
  textAt,
  unservedIn,
  unservedInTool,
  type WrittenObject,
  withoutPlaces,
  withStrings,
  withTextAt,
} from '@rollcall/protocol'
import { hideSecrets } from '@rollcall/upstream'
import { cleanText } from '../owners-secrets.ts'
import type { SkillReader } from '../skills/skill-reader.ts'
import type { ServedTarget } from '../types.ts'
import { approvedResult } from './approved.ts'
import type { OwnDefinitions } from './own-definitions.ts'
import { permittedResult } from './permitted.ts'

export type OfferedTarget = ServedTarget & { readonly callable: Callable }

/** `permit` is that of the caller, if a rule concerns the service. */
export type Offer = OfferedTarget & {
  readonly permit?: Permit | undefined
  /** Present for a service with logins or keys. */
  readonly refused?: OwnDefinitions | undefined
  readonly skills: SkillReader
  /** The caller, if the server can tell callers apart, and may thus show each of them other skills. */
  readonly viewer: string
}

const takesRoots = ({ callable, isShared }: Offer): boolean => callable.roots === true && isShared !== true

const whyNotServed = (method: string, hasSession: boolean, offer: Offer): string | undefined =>
  method === 'tasks/list' && (!hasSession || offer.isShared === true)
    ? 'the list would have the tasks of other callers'
    : methodRefusal(offer.callable, offer.permit, method)?.message

const servedBy =
  (offer: Offer, hasSession = false): Serves =>
  (method) =>
    whyNotServed(method, hasSession, offer) === undefined

/** Returns why a message is not offered. */
export const whyNotOffered = (message: McpMessage, hasSession: boolean, offer: Offer): string | undefined => {
  const { method, params, text } = message
  if (method === undefined) return undefined
  const answers = params.inputResponses === undefined ? [] : membersIn(textAt(text, 'params', 'inputResponses'))
  if (method === 'notifications/roots/list_changed' || answers.some(([, answer]) => hasRoots(answer)))
    if (!takesRoots(offer)) return 'the owner of this service does not take roots'
  // A lenient server could run a tool that nobody has checked.
  if (method !== 'tools/call' && looseName(method).replace(/[^A-Z]/g, '') === 'TOOLSCALL') return 'expected tools/call'
  return whyNotServed(method, hasSession, offer)
}

const hasResources = ({ callable, permit }: Offer): boolean => callable.resources === true && permit?.isWhole !== false

const hasRoots = (answer: string | undefined): boolean =>
  membersIn(answer).some(([name]) => looseName(name) === 'ROOTS')

/** The official filesystem server would open whatever folders a caller names as its roots. */
export const toServer = (message: McpMessage, offer: Offer): McpMessage => {
  const { method, params, text } = message
  if (method === undefined)
    return !takesRoots(offer) && hasRoots(textAt(text, 'result'))
      ? mcpMessage(errorTo(message, RPC_CODE.methodNotFound, 'the client has no roots'))
      : message
  const path = method === 'initialize' ? ['capabilities'] : ['_meta', `${MCP_META}clientCapabilities`]
  // A question of a shared server could reach the wrong person.
  const withheld = offer.isShared === true ? ['roots', 'sampling', 'elicitation'] : takesRoots(offer) ? [] : ['roots']
  const capabilities = objectAt(params, ...path)
  // A server that hears of an extension may rely on it, and answer with a view in place of a text.
  const extensions = unservedIn({ extensions: objectAt(capabilities, 'extensions') }, servedBy(offer))
  const passed = [...withheld.filter((name) => capabilities[name] !== undefined), ...extensions].reduce<McpMessage>(
    (rest, place) => changedMessage(rest, ['params', ...path].concat(place), undefined),
    message,
  )
  if (method !== 'subscriptions/listen' || hasResources(offer)) return passed
  const kinds = membersIn(textAt(text, 'params', 'notifications')).filter(([name]) => /^(?:tools|task)/.test(name))
  return changedMessage(passed, ['params', 'notifications'], objectText(kinds))
}

/**
 * Returns undefined for a message that the caller must not get. It goes by the form of a result, and not only by the request: a caller
 * who uses one id twice can get a list of tools as the answer to a call.
 * @param beginsSession a greeting in this answer gives the client a session.
 */
export const toClient = (
  message: McpMessage,
  asked: McpMessage | undefined,
  offer: Offer,
  beginsSession: boolean,
): McpMessage | undefined => {
  const { method, value, text } = message
  const [resources, { tools }, { permit }] = [hasResources(offer), offer.callable, offer]
  if (method !== undefined)
    return !resources && /^notifications\/(?:prompts|resources)\//.test(method) ? undefined : message
  if (errorIn(message) !== undefined)
    return changed(message, 'error', (error) => withStrings(error, (one) => cleanText(one, offer)))
  const result = objectAt(value, 'result')
  const approved = permit?.approved && approvedResult(result, asked, offer, permit)
  if (approved?.kind === 'refused') return mcpMessage(errorTo(message, RPC_CODE.invalidParams, approved.why))
  const isPlain = (result.tools ?? result.capabilities) === undefined || (!permit && result.content !== undefined)
  if (approved === undefined ? isPlain : approved.kind === 'unchanged') return message
  let shown = textAt(text, 'result') ?? ''
  if (approved?.kind === 'rewritten') shown = JSON.stringify(approved.result)
  else if (permit !== undefined) shown = permittedResult({ text: shown, value: result }, offer, permit)
  shown = withoutUnserved({ text: shown, value: result }, servedBy(offer, beginsSession))
  if (tools !== undefined && Array.isArray(result.tools)) {
    const offered = itemsIn(textAt(shown, 'tools')).filter((tool) =>
      tools.includes(JSON.parse(textAt(tool, 'name') ?? '0')),
    )
    shown = withTextAt(shown, ['tools'], `[${offered.join(',')}]`)
    if (result.cacheScope !== undefined) shown = withTextAt(shown, ['cacheScope'], '"private"')
  }
  // As in the registry: a local server may repeat its arguments in a description.
  const { secrets = [] } = offer
  // The file of a skill must still match its digest.
  if (secrets.length > 0 && result.contents === undefined)
    shown = withStrings(shown, (one, name) => (name === 'name' ? one : hideSecrets(one, secrets)))
  return changed(message, 'result', () => shown)
}

/** Takes out of a greeting, or a list of tools, what a client would then be refused. @param value as the server wrote it. */
const withoutUnserved = ({ text, value }: WrittenObject, serves: Serves): string => {
  const places = unservedIn(objectAt(value, 'capabilities'), serves).map((place) => ['capabilities', ...place])
  const rest = withoutPlaces(text, places)
  const isMarked = Array.isArray(value.tools) && value.tools.some((tool) => unservedInTool(tool, serves).length > 0)
  if (!isMarked) return rest
  const tools = itemsIn(textAt(rest, 'tools')).map((tool) =>
    withoutPlaces(tool, unservedInTool(JSON.parse(tool), serves)),
  )
  return withTextAt(rest, ['tools'], `[${tools.join(',')}]`)
}

const changed = (message: McpMessage, member: string, change: (text: string) => string): McpMessage => {
  const before = textAt(message.text, member) ?? ''
  const after = change(before)
  return after === before ? message : changedMessage(message, [member], after)
}
