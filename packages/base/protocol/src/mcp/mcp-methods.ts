/** What we know about each method that an MCP client sends. Nodes, watchers and the bridge all read it here. */

export type MethodTrait =
  /** A client needs it to call tools, so every offer includes it. `tasks/list` is not, because it can show the tasks of other callers. */
  | 'forTools'
  /** The watcher knows which texts its result has, and takes out those that nobody has approved. So it passes under approval. */
  | 'approvable'
  /** It only asks what a server has, or keeps a session going. So it gets no line in the log, and may be sent twice. */
  | 'harmless'
  /** It carries nothing of the caller to a server, so no guard is asked. */
  | 'unguarded'
  /** Its result describes the server, and approval covers all of it. */
  | 'describes'
  /** Under approval, its result depends on which resources are files of skills. */
  | 'showsSkills'
  /** It begins a conversation. */
  | 'greets'
  /** Without it, a client does not get as far as a call. Its failure counts against the health of the server. */
  | 'preparesCalls'
  /** It only waits for notifications, and may stay open for days. */
  | 'listens'
  /** A server that answers it does not count as busy. */
  | 'idle'
  /** The watcher answers it for a client whose session is shared or has no handshake: it would affect others, or does not exist there. */
  | 'answeredForGuest'

const METHODS: Readonly<Record<string, readonly MethodTrait[]>> = {
  initialize: ['greets', 'preparesCalls', 'forTools', 'harmless', 'unguarded', 'describes'],
  'server/discover': ['greets', 'forTools', 'harmless', 'unguarded', 'describes', 'idle'],
  ping: ['forTools', 'harmless', 'unguarded', 'idle'],
  'logging/setLevel': ['forTools', 'harmless', 'unguarded', 'answeredForGuest'],
  'subscriptions/listen': ['listens', 'forTools', 'harmless', 'idle'],
  'tools/list': ['preparesCalls', 'forTools', 'harmless', 'unguarded', 'describes', 'idle'],
  'tools/call': ['forTools'],
  'prompts/list': ['approvable', 'harmless', 'unguarded', 'describes'],
  'prompts/get': ['approvable'],
  'resources/list': ['approvable', 'harmless', 'unguarded', 'describes', 'showsSkills'],
  'resources/templates/list': ['approvable', 'harmless', 'unguarded', 'describes'],
  'resources/read': ['approvable', 'showsSkills'],
  'resources/directory/read': ['approvable', 'describes', 'showsSkills'],
  'resources/subscribe': ['approvable'],
  'resources/unsubscribe': ['approvable', 'answeredForGuest'],
  'completion/complete': ['approvable', 'harmless', 'describes'],
  'skills/list': ['approvable', 'harmless', 'unguarded', 'describes'],
  'skills/get': ['approvable', 'describes'],
  'tasks/list': ['approvable', 'harmless', 'unguarded', 'describes'],
  'tasks/get': ['forTools', 'harmless', 'unguarded'],
  'tasks/result': ['forTools', 'unguarded'],
  'tasks/update': ['forTools'],
  'tasks/cancel': ['forTools', 'unguarded'],
  'notifications/initialized': ['forTools', 'unguarded'],
  'notifications/cancelled': ['forTools', 'unguarded'],
  'notifications/roots/list_changed': ['forTools', 'unguarded'],
  'notifications/progress': ['forTools'],
  'notifications/tasks/status': ['forTools'],
}

/** A method that we do not know has no trait, unless its name says that it lists something. */
const UNKNOWN_LIST: readonly MethodTrait[] = ['harmless', 'describes']

/** @param method undefined for a response, which has no trait. */
export const methodHas = (method: string | undefined, trait: MethodTrait): boolean => {
  if (method === undefined) return false
  if (Object.hasOwn(METHODS, method)) return METHODS[method]?.includes(trait) === true
  return method.endsWith('/list') && UNKNOWN_LIST.includes(trait)
}
