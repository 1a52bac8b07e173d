/** Generates docs/refusals.md. The types of the tables make a new reason without a row a compile error. */

import type { ObstacleReason } from '../../packages/calls/calls/src/callability/obstacles.ts'
import type { LoggedRefusal } from '../../packages/calls/calls/src/log/recorder.ts'
import { table } from './table.ts'

type Rows<Reason extends string> = Readonly<Record<Reason, readonly [meaning: string, remedy: string]>>

const REFUSED: Rows<LoggedRefusal> = {
  missing_scope: ['The token lacks the scope `call`.', 'Use a token that has this scope.'],
  not_selected: [
    'The token is limited to other tools, or to only some tools when the request needs the whole service.',
    'Ask whoever created the token for one with other `--tools`.',
  ],
  not_offered: [
    'The owner does not offer this tool or request, or not to your teams.',
    'Ask the owner to change [`callable`, `allow` or `resources`](watcher-file.md#calls). For the relay, the options are `--expose` and `--allow`.',
  ],
  not_allowed: [
    'The service has rules that allow certain callers, and none of them covers you and this tool.',
    "Ask the service's team or an admin to [allow your team](rules.md#allow-teams).",
  ],
  disabled: [
    'A rule [disables](rules.md#disable-a-tool) the tool, the service, or all services of its team.',
    'The team runs `rollcall service enable`. If an admin disabled it, an admin must run that.',
  ],
  other_watcher: [
    'A rule allows only [certain watchers](rules.md#choose-the-watchers), and the service runs at none of them.',
    'Start the service at an allowed watcher, or add its watcher with `rollcall service watchers`.',
  ],
  not_approved: [
    "The tool's definition is new or has changed, and waits for [approval](rules.md#approval).",
    'An admin runs `rollcall service approve`.',
  ],
  guard: [
    'A [guard](rules.md#guards) has refused the call.',
    "Read the guard's reason in the error. The log of calls also has the guard's verdict.",
  ],
  guarded: [
    "The service has a guard, and the request came through the relay or spelled the tool's name differently.",
    'Call the tool through a node, with its name exactly as it is listed.',
  ],
  only_for_nodes: [
    'The tool is a guard, which only nodes may ask.',
    'Call the service that it guards. The node then asks the guard.',
  ],
  not_read_only: ['A model used `read_tool` for a tool that is not marked as read-only.', 'Use `call_tool`.'],
  by_instance: [
    'The node let the call pass, but the watcher or its server refused it.',
    "Read the error's message, or ask the owner to read the watcher's log.",
  ],
}

/** The refusals that can apply to every caller and tool of a service. */
type RefusalOfAll = Extract<
  LoggedRefusal,
  'disabled' | 'not_allowed' | 'other_watcher' | 'not_approved' | 'only_for_nodes' | 'guarded'
>

const NOT_CALLABLE: Rows<ObstacleReason | RefusalOfAll> = {
  not_running: [
    'No instance is running, for example because a local server does not start.',
    "Check that the watcher runs, and read its log. That log also has a local server's output.",
  ],
  no_tunnel: [
    'The watcher has no tunnel to a node, usually because its token was revoked or has expired.',
    'Restart the watcher with a new token, or put one into its `ROLLCALL_TOKEN_FILE`. Otherwise, check that it can open a WebSocket to the nodes.',
  ],
  no_answer: [
    'The health check passes, but the server does not answer as an MCP server.',
    'Read the logs of the watcher and of the server.',
  ],
  no_start: [
    'A local server fails to start, so only sessions that are already open work.',
    "Read the server's output in the watcher's log.",
  ],
  login_missing: [
    'The server wants a login, and the watcher has none.',
    'Put an API key into `headers`, or set [`login`](connections.md#oauth) for OAuth.',
  ],
  login_refused: [
    "The server refuses the watcher's `headers`, or the login of the service's team.",
    'Put a valid key into `headers`, and restart the watcher if it comes from an environment variable. For OAuth, run `rollcall login SERVICE` again.',
  ],
  login_awaited: [
    "No member of the service's team has [connected an account](connections.md#the-first-login-and-health) yet.",
    'A member opens the link in the message, or runs `rollcall login SERVICE`.',
  ],
  private_tools: [
    "The server marks its tools as private to the watcher's login.",
    'Set `private_tools: true`, if all callers may use that login.',
  ],
  no_extension: [
    "The agent's card requires an extension of A2A, which the watcher does not send.",
    "Make the extension optional in the card. If the agent needs only its name, put `A2A-Extensions: URI` into `headers`. The watcher's log names the URI.",
  ],
  reads_secrets: [
    "A local server is given a path that contains the watcher's secrets, which callers could then read.",
    "Give the server a narrower folder, or move the secrets. The watcher's log names both paths.",
  ],
  disabled: [
    'Rules disable the service, each of its tools, or all services of its team. At the relay, one disabled tool is enough.',
    REFUSED.disabled[1],
  ],
  not_allowed: [
    'The service is only for the teams that a rule allows, and no rule allows any.',
    REFUSED.not_allowed[1],
  ],
  guarded: [
    'The service is only exposed, and has a guard, which cannot check a relayed request.',
    'Make the service callable.',
  ],
  other_watcher: REFUSED.other_watcher,
  not_approved: ['All tools of the service wait for [approval](rules.md#approval).', REFUSED.not_approved[1]],
  only_for_nodes: [
    'The service is a guard, which only nodes may ask, and has no other tools.',
    REFUSED.only_for_nodes[1],
  ],
  guard_down: [
    "No instance of the service's [guard](rules.md#guards) can be asked, and no call passes without it.",
    "Run `rollcall info` for the guard's service.",
  ],
}

const tableOf = (rows: Rows<string>): string =>
  table(
    ['reason', 'meaning', 'remedy'],
    Object.entries(rows).map(([reason, texts]) => [`\`${reason}\``, ...texts]),
  )

export const renderRefusals = (): string => `# Refusals

<!-- Generated by scripts/make-docs.ts from scripts/docs/refusals.ts: change the rows there, not this file. -->

A call can be refused for one caller while others get through. A service that is not callable takes no calls from anybody.

## Why a call is refused

A refused call fails with the error \`forbidden\`. [The log of calls](audit.md#who-called-what) shows the reason in the field \`refusal\`.

${tableOf(REFUSED)}

## Why a service is not callable

\`rollcall info SERVICE\` shows the cause and the remedy. If it has no line \`calls\`, the owner has not [offered the service](offer.md).
In the API, the reason is in the field \`calls\` of the service, and \`GET /v1/services?callable=false\` lists all such services.

A service is callable as long as one of its instances works.

${tableOf(NOT_CALLABLE)}
`
