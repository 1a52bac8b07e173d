/**
 * What each capability in a greeting of MCP promises. Every greeting that rollcall writes or passes on goes through this table, so that
 * a client is not told of something that is then refused.
 */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { withTextAt } from '../encoding/json-text.ts'
import { MCP_META, objectAt } from './mcp-message.ts'
import { SKILLS_EXTENSION } from './skills.ts'

/** Returns true if a request with this method would be answered. */
export type Serves = (method: string) => boolean

type Path = readonly string[]

export interface McpFeature {
  /** The methods that a client uses because of it. */
  readonly needs?: readonly string[]
  readonly parts?: Readonly<Record<string, McpFeature>>
  /** Stands for the members that `parts` lacks. Without it, they are only settings of this feature. */
  readonly others?: McpFeature
}

/** Nobody knows the methods of a capability from the future, so it is announced only where every method passes. */
const UNKNOWN: McpFeature = { needs: ['unknown/method'] }
const VIEWS: McpFeature = { needs: ['resources/read'] }
const listChanged: McpFeature = { needs: ['subscriptions/listen'] }

export const MCP_FEATURES: McpFeature = {
  others: UNKNOWN,
  parts: {
    tools: { needs: ['tools/list', 'tools/call'], parts: { listChanged } },
    prompts: { needs: ['prompts/list', 'prompts/get'], parts: { listChanged } },
    resources: {
      needs: ['resources/list', 'resources/read'],
      parts: { listChanged, subscribe: { needs: ['resources/subscribe'] } },
    },
    logging: { needs: ['logging/setLevel'] },
    completions: { needs: ['completion/complete'] },
    tasks: {
      needs: ['tasks/get', 'tasks/result'],
      parts: {
        list: { needs: ['tasks/list'] },
        cancel: { needs: ['tasks/cancel'] },
        requests: { parts: { tools: { parts: { call: {} } } } },
      },
    },
    experimental: { others: UNKNOWN },
    extensions: {
      others: UNKNOWN,
      parts: {
        [SKILLS_EXTENSION]: {
          needs: ['skills/list', 'skills/get', 'resources/read'],
          parts: { directoryRead: { needs: ['resources/directory/read'] } },
        },
        [`${MCP_META}tasks`]: { needs: ['tasks/get', 'tasks/update', 'tasks/cancel'] },
        [`${MCP_META}ui`]: VIEWS,
      },
    },
  },
}

const isServed = ({ needs = [] }: McpFeature, serves: Serves): boolean => needs.every(serves)

/** Returns the places in `capabilities` that promise more than is served. */
export const unservedIn = (capabilities: JsonObject, serves: Serves, { parts = {}, others } = MCP_FEATURES): Path[] =>
  Object.entries(capabilities).flatMap(([name, value]) => {
    const feature = Object.hasOwn(parts, name) ? parts[name] : others
    if (feature === undefined) return []
    if (!isServed(feature, serves)) return [[name]]
    return isJsonObject(value) ? unservedIn(value, serves, feature).map((path) => [name, ...path]) : []
  })

export const withoutPlaces = (text: string, places: readonly Path[]): string =>
  places.reduce((rest, place) => withTextAt(rest, place, undefined), text)

/** Returns the part of `capabilities` that is served. */
export const servedOf = (capabilities: JsonObject, serves: Serves): JsonObject =>
  JSON.parse(withoutPlaces(JSON.stringify(capabilities), unservedIn(capabilities, serves)))

/** Returns the capabilities of a server that rollcall plays itself. */
export const ownCapabilities = (serves: Serves): JsonObject =>
  servedOf({ tools: { listChanged: true }, resources: {} }, serves)

/** Where a tool names its view: in MCP Apps, in its draft, and in OpenAI's Apps SDK. */
const VIEW_MARKS: readonly Path[] = [
  ['_meta', 'ui', 'resourceUri'],
  ['_meta', 'ui/resourceUri'],
  ['_meta', 'openai/outputTemplate'],
]

/** Returns the places in the definition of a tool that name something that is not served. */
export const unservedInTool = (tool: Json, serves: Serves): readonly Path[] =>
  isServed(VIEWS, serves)
    ? []
    : VIEW_MARKS.filter((path) => objectAt(tool, ...path.slice(0, -1))[path.at(-1) ?? ''] !== undefined)
