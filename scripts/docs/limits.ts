/** Generates docs/limits.md. Every number comes from the constant that enforces it. */
import { HISTORY_MS } from '@rollcall/core'
import {
  AGENT_TOOL,
  CALL_LIMITS,
  CHILD_LIMITS,
  LIMITS,
  LOGIN_LIMITS,
  POLICY_LIMITS,
  RULE_LIMITS,
  SELECTION_LIMITS,
} from '@rollcall/protocol'
import * as tunnel from '../../packages/base/tunnel/src/socket-stream.ts'
import * as callLog from '../../packages/calls/calls/src/log/call-log.ts'
import * as logLine from '../../packages/calls/calls/src/log/line.ts'
import * as toolNames from '../../packages/calls/calls/src/selections/tool-names.ts'
import * as guards from '../../packages/calls/calls/src/sending/guards.ts'
import * as candidates from '../../packages/calls/calls/src/tools/candidates.ts'
import * as instructions from '../../packages/calls/calls/src/tools/instructions.ts'
import * as overview from '../../packages/calls/calls/src/tools/overview.ts'
import * as foundTools from '../../packages/calls/calls/src/tools/tools.ts'
import * as tunnels from '../../packages/calls/calls/src/tunnels/tunnels.ts'
import * as tasks from '../../packages/calls/serving/src/agents/tasks.ts'
import * as operationNames from '../../packages/calls/serving/src/openapi/names.ts'
import * as apiResult from '../../packages/calls/serving/src/openapi/result.ts'
import * as apiSchemas from '../../packages/calls/serving/src/openapi/schemas.ts'
import * as pool from '../../packages/calls/serving/src/sessions/pool.ts'
import * as session from '../../packages/calls/serving/src/sessions/state.ts'
import * as skills from '../../packages/calls/serving/src/skills/skill-reader.ts'
import * as cookies from '../../packages/calls/upstream/src/http/cookies.ts'
import * as request from '../../packages/calls/upstream/src/http/request.ts'
import * as messageSize from '../../packages/calls/upstream/src/message-size.ts'
import * as watcher from '../../packages/calls/watcher/src/loop/watcher.ts'
import * as stdio from '../../packages/calls/watcher/src/probes/stdio.ts'
import * as child from '../../packages/calls/watcher/src/process/child.ts'
import * as docker from '../../packages/calls/watcher/src/sources/docker/source.ts'
import * as file from '../../packages/calls/watcher/src/sources/file.ts'
import { FILE_LIMITS } from '../../packages/calls/watcher/src/sources/file-limits.ts'
import * as bodies from '../../packages/clients/client/src/endpoint/bodies.ts'
import * as certificates from '../../packages/command/cluster/src/machines/certificates.ts'
import * as bridge from '../../packages/command/editors/src/bridge/bridge.ts'
import * as importBounds from '../../packages/command/editors/src/import/bounds.ts'
import * as slack from '../../packages/node/alerts/src/formats/slack.ts'
import * as webhook from '../../packages/node/alerts/src/formats/webhook.ts'
import * as alertLedger from '../../packages/node/alerts/src/ledger/ledger.ts'
import * as alertBacklog from '../../packages/node/alerts/src/send/backlog.ts'
import * as alertOutcome from '../../packages/node/alerts/src/send/outcome.ts'
import * as alertSender from '../../packages/node/alerts/src/send/sender.ts'
import * as finding from '../../packages/node/alerts/src/watch/finding.ts'
import * as cards from '../../packages/node/cards/src/cards.ts'
import * as consul from '../../packages/node/discovery/src/consul/blocking-queries.ts'
import * as dnsMessage from '../../packages/node/discovery/src/dns/message.ts'
import * as dnsZone from '../../packages/node/discovery/src/dns/zone.ts'
import * as serverList from '../../packages/node/discovery/src/mcp/server-list.ts'
import * as encoder from '../../packages/node/encoder/src/choice.ts'
import * as encoderProcess from '../../packages/node/encoder/src/process/encoder-process.ts'
import * as vectors from '../../packages/node/encoder/src/process/tool-vectors.ts'
import * as requestQueue from '../../packages/node/http/src/server/request-queue.ts'
import * as linkAnswer from '../../packages/node/links/src/answer.ts'
import * as linkWire from '../../packages/node/links/src/wire.ts'
import * as issuer from '../../packages/node/login/src/issuer.ts'
import * as backups from '../../packages/node/node/src/nightly-backups.ts'
import * as upkeep from '../../packages/node/node/src/upkeep.ts'
import * as confirmations from '../../packages/registry/runtime/src/replication/confirmations.ts'
import * as tokenUse from '../../packages/registry/runtime/src/replication/token-use.ts'
import * as versions from '../../packages/registry/runtime/src/tools/version-store.ts'
import * as uptime from '../../packages/registry/runtime/src/uptime/track.ts'
import * as search from '../../packages/registry/search/src/limits.ts'
import { count, size, time } from './amounts.ts'
import { table } from './table.ts'

type Row = readonly [what: string, limit: string, note?: string]

/** For example, "1,000, and 750 for one caller". */
const withShare = (all: number, share: number, whose: string): string =>
  `${count(all)}, and ${count(share)} for ${whose}`

const CALLS: readonly Row[] = [
  ['arguments of a call', size(CALL_LIMITS.argumentsBytesMax)],
  [
    'result of a call',
    size(CALL_LIMITS.resultBytesMax),
    'A larger one fails the call, although the tool may have run.',
  ],
  ['nesting of arguments and results', `${count(CALL_LIMITS.depthMax)} levels`],
  ['duration of a call', time(CALL_LIMITS.durationMsMax)],
  [
    'sessions at an instance',
    withShare(pool.LIMITS.sessions, pool.LIMITS.sessions * pool.SHARE.most, 'one caller'),
    'The watcher ends an idle session to make room.',
  ],
  [
    'processes of a local server',
    withShare(pool.LIMITS.processes, pool.LIMITS.processes * pool.SHARE.most, 'one caller'),
  ],
  ['time of a session without a call', time(session.IDLE_MS), 'The session then ends.'],
  ['time for a guard to answer', time(guards.ANSWER_MS)],
  ["a person's key for a server", size(LOGIN_LIMITS.secretCharsMax)],
  [
    'wait for the answer of an A2A agent',
    time(AGENT_TOOL.waitMs),
    'The call returns the id of the task, which goes on.',
  ],
  ['tasks at an instance', withShare(tasks.LIMITS.tasks, tasks.LIMITS.tasksOfCaller, 'one caller')],
  [
    'messages that an agent has not answered',
    withShare(tasks.LIMITS.requests, tasks.LIMITS.requestsOfCaller, 'one caller'),
  ],
  ["an OpenAPI operation's name", `${count(operationNames.CHARS_MAX)} characters`, 'A longer name ends with a hash.'],
  ["an OpenAPI operation's schema", size(apiSchemas.SCHEMA_CHARS_MAX)],
  [
    'structured content from an OpenAPI service',
    size(apiResult.STRUCTURED_BYTES_MAX),
    'A larger body is returned only as text.',
  ],
]

const EDITORS: readonly Row[] = [
  ['a selection', `${count(SELECTION_LIMITS.itemsMax)} items in ${size(SELECTION_LIMITS.bytesMax)}`],
  ['tools that a selection matches', count(SELECTION_LIMITS.toolsMax), 'With more, listing the tools fails.'],
  ['name of a selected tool', `${count(toolNames.CHARS_MAX)} characters`, 'A longer name ends with a hash.'],
  [
    'instructions for the model',
    `${count(instructions.CHARS_MAX)} characters, and ${count(instructions.TOOLS_MAX)} tools for each service`,
    'The node names fewer tools until they fit.',
  ],
  [
    'overview of all tools',
    `${count(overview.NAMES_MAX)} tools in ${count(overview.CHARS_MAX)} characters`,
    "A larger overview only counts each service's tools.",
  ],
  ['open requests at the bridge', count(bridge.OPEN_MAX)],
  [
    'a page of the MCP registry',
    `${count(serverList.READ.max)} names in ${size(serverList.PAGE_CHARS_MAX)}`,
    'Read on while the answer has a `nextCursor`.',
  ],
]

const SEARCH: readonly Row[] = [
  ['a query', `${count(LIMITS.queryCharsMax)} characters`],
  [
    'words of a query',
    count(search.QUERY_WORDS_MAX),
    `The rarest words count, and ${count(search.QUERY_INEXACT_MAX)} can be corrected.`,
  ],
  ['results that `offset` reaches', count(search.PAGE_DEPTH_MAX), 'Use `cursor` to go further.'],
  [
    'tools in one answer',
    count(foundTools.FOUND_TOOLS_MAX),
    `With \`offset\`, you reach ${count(candidates.CANDIDATES_MAX)}.`,
  ],
  ['tools that a search model ranks', count(encoder.TOOLS_MAX), 'The rest are ranked without it.'],
  [
    'tokens that the model reads',
    `${count(vectors.TOKENS_MAX.tool)} of a tool, ${count(vectors.TOKENS_MAX.query)} of a query`,
  ],
  [
    'wait for the model',
    `${time(encoderProcess.QUERY_MS_MAX)}, or ${count(encoderProcess.QUERIES_MAX)} waiting queries`,
    'The search runs without it.',
  ],
  ['results of linked clusters that paging reaches', count(linkWire.DEPTH_MAX)],
  ['answer of a linked cluster', size(linkWire.ANSWER_BYTES_MAX)],
  ['tools in that answer', size(linkAnswer.DETAIL_BYTES_MAX), 'Further results come without their tools.'],
]

const WATCHERS: readonly Row[] = [
  [
    'start of a local server',
    time(stdio.START_MS),
    `\`timeout\` changes it. The time doubles whenever it was too short, up to ${time(stdio.START_MS_MAX)}.`,
  ],
  ["headers of a server's response", size(request.HEADER_BYTES_MAX)],
  ['an MCP handshake, or an A2A card', size(bodies.BYTES_MAX), 'A larger one fails the check.'],
  ["a server's list of tools", size(messageSize.MESSAGE_BYTES_MAX)],
  [
    'registered tools of an instance',
    `${count(LIMITS.toolsMax)} in ${size(LIMITS.contentBytesMax)}`,
    'The watcher leaves out schemas first, and then the last tools.',
  ],
  ['cookies of a server', `${count(cookies.COOKIES_MAX)} of ${size(cookies.COOKIE_CHARS_MAX)} each`],
  [
    'servers that can report changed tools at once',
    count(watcher.STREAMS_MAX),
    'The others are read at each `refresh`.',
  ],
  ['time for running calls when an instance is taken away', time(watcher.DRAIN_MS)],
  ['time for leftover processes to end', time(child.KILL_AFTER_MS), 'They then get SIGKILL.'],
  ['silence of a tunnel', time(tunnel.SILENCE_MS), 'The tunnel is opened again.'],
  ['wait for the replacement of a removed container', time(docker.GRACE_MS), 'The instance is then removed.'],
]

const FILE: readonly Row[] = [
  [
    'size',
    size(FILE_LIMITS.fileBytesMax),
    `\`import\` reads ${importBounds.MIB_MAX.TOML} MiB of TOML, or ${importBounds.MIB_MAX.HCL} MiB of HCL.`,
  ],
  [
    'size with aliases and defaults expanded',
    `${size(FILE_LIMITS.expandedCharsMax)}, and ${size(FILE_LIMITS.memberCharsMax)} for one service`,
  ],
  ['lines and escape sequences', count(FILE_LIMITS.linesMax)],
  ['nesting', `${count(FILE_LIMITS.depthMax)} levels`],
  ['keys and values', withShare(FILE_LIMITS.valuesMax, FILE_LIMITS.childrenMax, 'one list or mapping')],
  ['lists and mappings', count(FILE_LIMITS.collectionsMax)],
  ['keys copied from defaults and anchors', count(FILE_LIMITS.copiesMax)],
  ['wait after an edit that removes a service', time(file.DOUBT_MS), 'Your editor may still be writing.'],
]

const ACCESS: readonly Row[] = [
  [
    'tokens that one cluster key creates',
    count(LIMITS.tokensMax),
    `Nodes warn at ${count(LIMITS.tokensMax * tokenUse.MINTED_SHARE)}. A new key frees the room. Logins and children do not count.`,
  ],
  [
    'children of tokens',
    withShare(CHILD_LIMITS.placesMax, CHILD_LIMITS.ofParentMax, 'one parent'),
    `A child counts until ${time(CHILD_LIMITS.keptMs)} after it expires.`,
  ],
  ['teams of a token', count(LIMITS.teamsMax)],
  ["operators' decisions", count(LIMITS.decisionsMax), "Each change of the policy's settings is one."],
  ["the policy's settings", size(POLICY_LIMITS.textBytesMax)],
  [
    'rules of a cluster',
    count(RULE_LIMITS.rulesMax),
    `Removed rules, revoked tokens and ended logins count too. Admins have ${count(RULE_LIMITS.reserve)} more to block access.`,
  ],
  ['rules of a team', withShare(RULE_LIMITS.ofTeamMax, RULE_LIMITS.ofServiceMax, 'one service')],
  ['the reason for a rule', `${count(RULE_LIMITS.noteCharsMax)} characters`],
  ['approved definitions of a service', count(RULE_LIMITS.valuesMax)],
  [
    'files of skills in a review',
    `${size(skills.TEXT_BYTES.ofAll)}, and ${size(skills.TEXT_BYTES.ofFile)} for one file`,
    'The review names the files that it does not show.',
  ],
  ['wait for other nodes to confirm a change', time(confirmations.CONFIRM_MS)],
  ["time for which an issuer's withdrawn key works", time(issuer.REFRESH_MS)],
]

const NODES: readonly Row[] = [
  [
    'log of calls at each node',
    `${count(callLog.LINES_MAX)} calls, for ${time(logLine.AGE_MS_MAX)}`,
    `A crash loses the last ${time(callLog.FLUSH_MS)}.`,
  ],
  ['records of rules that a new node receives', count(RULE_LIMITS.recordsMax)],
  ['history of health', `${count(uptime.CHANGES_MAX)} changes for each service, for ${time(HISTORY_MS)}`],
  [
    'history of tools',
    `${count(versions.VERSION_LIMITS.perSubject)} versions of ${count(versions.VERSION_LIMITS.subjects)} services, in ${size(versions.VERSION_LIMITS.bytes)}`,
    'The oldest versions are deleted.',
  ],
  ['nightly backups', count(backups.KEPT), `A failed backup is tried again after ${time(backups.RETRY_MS)}.`],
  [
    'life of a certificate that rollcall creates',
    time(certificates.LIFETIME_MS),
    `Nodes warn ${time(upkeep.NOTICE_MS)} before it expires.`,
  ],
  [
    'wait of a request at an overloaded node',
    time(requestQueue.LONG_MS),
    'The node rejects reads, and at twice that time all requests.',
  ],
  [
    'time for running calls when a node stops',
    time(tunnels.DRAIN_MS),
    `The node may still accept calls for the first ${time(tunnels.MOVE_MS)}.`,
  ],
]

const ALERTS: readonly Row[] = [
  [
    'wait for more events before a message',
    time(alertBacklog.GROUP_MS),
    `A repeated event waits up to ${time(alertBacklog.REPEAT_MS)}.`,
  ],
  ['time for a receiver to answer', time(alertSender.TIMEOUT_MS)],
  [
    'pause between attempts',
    `${time(alertOutcome.FIRST_RETRY_MS)} to ${time(alertOutcome.RETRY_MAX_MS)}`,
    `\`Retry-After\` can ask for up to ${time(alertOutcome.RETRY_AFTER_MAX_MS)}.`,
  ],
  [
    'backlog of events and deliveries',
    `${count(alertLedger.RECENT_ROWS_MAX)}, for ${time(alertLedger.RETENTION_MS)}`,
    'With more, the older half is forgotten.',
  ],
  [
    'events that a message describes',
    `${count(slack.LINES_MAX)} in Slack, ${count(webhook.DESCRIBED_MAX)} in a webhook`,
  ],
  [
    'wait before a recovery is reported',
    `doubles at most ${count(finding.DOUBLINGS_MAX)} times`,
    `It doubles with each recovery within ${time(finding.FLAPS_WITHIN_MS)}.`,
  ],
]

const API: readonly Row[] = [
  [
    'body of a request',
    size(LIMITS.bodyBytesMax),
    `\`limits.body_bytes\` changes it. One with tools or long texts may have ${size(LIMITS.contentRequestBytesMax)}.`,
  ],
  ['signed payload', `${size(LIMITS.registrationBytesMax)} to register, ${size(LIMITS.updateBytesMax)} to update`],
  ['name', `${count(LIMITS.nameCharsMax)} characters`],
  ['summary', `${count(LIMITS.summaryCharsMax)} characters`],
  ['tags', `${count(LIMITS.tagsMax)} of ${count(LIMITS.tagCharsMax)} characters each`],
  [
    'labels',
    count(LIMITS.labelsMax),
    `A key has up to ${count(LIMITS.labelKeyCharsMax)} characters, and a value ${count(LIMITS.labelValueCharsMax)}.`,
  ],
  ['JSON values in a signed card', count(cards.SEPARATORS_MAX)],
  ['`server_json`', size(LIMITS.serverJsonBytesMax)],
  ['`X-Request-Id`', `${count(LIMITS.requestIdCharsMax)} characters`],
  ['instances on one heartbeat socket', count(LIMITS.sessionEntitiesMax)],
  [
    'a frame on that socket',
    `${size(LIMITS.frameBytesMax)}, with ${size(LIMITS.healthBytesMax)} of \`health\``,
    '`limits.frame_bytes` changes the first.',
  ],
  ['DNS answer over UDP', `${size(dnsMessage.PLAIN_BYTES_MAX)}, or ${size(dnsMessage.EDNS_BYTES_MAX)} with EDNS`],
  ['DNS answer over TCP', `${count(dnsZone.RECORDS_MAX)} records`],
  ['blocking queries of the Consul API', withShare(consul.QUERIES_MAX, consul.QUERIES_PER_ADDRESS_MAX, 'one address')],
]

const SECTIONS: Readonly<Record<string, readonly Row[]>> = {
  'Calls and tasks': CALLS,
  Editors: EDITORS,
  Search: SEARCH,
  Watchers: WATCHERS,
  "The watcher's file": FILE,
  'Tokens and rules': ACCESS,
  Nodes: NODES,
  Alerts: ALERTS,
  'The API, DNS and Consul': API,
}

const HEAD = `# Limits

<!-- Generated by scripts/make-docs.ts from scripts/docs/limits.ts and the constants that it imports: change them, not this file. -->

These limits and timeouts are fixed, unless a note names a setting. The others that you can change are [settings](settings.md) or
[fields of the watcher's file](watcher-file.md). A few more appear only in the error that you get when you reach them.`

const section = ([title, rows]: readonly [string, readonly Row[]]): string => {
  const cells = rows.map(([what, limit, note = '']) => [what, limit, note])
  return `## ${title}\n\n${table(['what', 'limit', 'note'], cells)}`
}

export const renderLimits = (): string => `${[HEAD, ...Object.entries(SECTIONS).map(section)].join('\n\n')}\n`
