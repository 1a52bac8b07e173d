/** Why no call passes to an instance, and what its team can do. Every surface shows these words (R13). */
import { titleOfScope } from '@rollcall/access'
import { type CatalogService, type EntityView, healthIn, titleOf } from '@rollcall/core'
import type { Obstacle } from '@rollcall/module'
import { type CallObstacle, cutText, type Guard, identityOf } from '@rollcall/protocol'

const NAME_CHARS_MAX = 60

/** The reasons that come from no rule. docs/refusals.md has a row for each. */
export type ObstacleReason = CallObstacle | 'not_running' | 'no_tunnel' | 'guard_down'
type KnownObstacle = Obstacle & { readonly reason: ObstacleReason }

const watcherOf = ({ record }: EntityView): string => {
  const name = record.profile.observedBy
  return name === undefined ? 'its `rollcall run`' : `the watcher ${cutText(name, NAME_CHARS_MAX)}`
}

export const notRunning = (entity: EntityView): KnownObstacle => ({
  reason: 'not_running',
  cause: healthIn(entity).cause ?? 'no instance runs',
  remedy: `Check that ${watcherOf(entity)} runs, and read its log. The log also has the output of a local server.`,
})

/** A watcher whose token has ended cannot report that, so no node knows which of the two causes it is. */
export const noTunnel = (entity: EntityView, team: string): KnownObstacle => ({
  reason: 'no_tunnel',
  cause: 'its watcher has no tunnel to a node',
  remedy: `Read the log of ${watcherOf(entity)}, and start it if it has stopped. If its token was revoked or has expired, restart it with a new one, which the holder of the cluster key creates with \`rollcall team token ${team}\`. Otherwise check that it can open a WebSocket to the nodes in its --registry.`,
})

/** For a service whose people log in through the cluster. */
export const noLogin = (entity: EntityView, service: CatalogService, reason: string, link: string): Obstacle => ({
  reason,
  cause:
    reason === 'login_refused'
      ? 'its server refuses the login of its team, or its provider does not renew it'
      : `it waits for a member of its team to ${entity.record.profile.callable?.login === 'key' ? 'enter a key that works' : 'log in'}`,
  remedy: `A member of its team can open ${link} or run \`rollcall login ${titleOf(service)}\`.`,
})

type OfOwner = Exclude<CallObstacle, 'login_awaited'>

const REPORTED: Readonly<Record<OfOwner, readonly [cause: string, remedy: (watcher: string) => string]>> = {
  login_refused: [
    'its server refuses the login of its watcher',
    (watcher) =>
      `Put a valid login into the headers that ${watcher} sends. If it comes from an environment variable, restart the watcher.`,
  ],
  login_missing: [
    'its server wants a login, and its watcher has none',
    (watcher) =>
      `Give ${watcher} an API key in \`headers\` or --header. If the server takes only OAuth, put it into the file of a watcher with \`login: each\` or \`login: shared\`.`,
  ],
  private_tools: [
    'its server marks its tools as private to the login of its watcher',
    (watcher) => `To let every caller use that login, give ${watcher} \`private_tools\` or --publish-private-tools.`,
  ],
  no_start: [
    'its server fails to start, so only sessions that are already open work',
    (watcher) => `Read the output of the server in the log of ${watcher}.`,
  ],
  no_extension: [
    'its card requires an extension of A2A, which its watcher does not send',
    (watcher) =>
      `Make the extension optional in the card. If the agent only needs its name, give ${watcher} the header A2A-Extensions with the URI that its log names.`,
  ],
  reads_secrets: [
    'its server is given a path that has secrets of its watcher, which callers could then read',
    (watcher) =>
      `Give the server a narrower folder, or move the secrets out of that one. The log of ${watcher} names both paths.`,
  ],
  no_answer: [
    'its check passes, but its server does not answer as an MCP server',
    (watcher) => `Read the log of ${watcher}, and that of the server.`,
  ],
}

/** @param reason the member `obstacle` of its offer. */
export const reported = (entity: EntityView, reason: string): Obstacle => {
  if (!Object.hasOwn(REPORTED, reason))
    return {
      reason: 'no_answer',
      cause: 'its watcher cannot use its server',
      remedy: REPORTED.no_answer[1](watcherOf(entity)),
    }
  const [cause, remedy] = REPORTED[reason as OfOwner]
  return { reason, cause, remedy: remedy(watcherOf(entity)) }
}

export const guardDown = (rule: Guard): KnownObstacle => ({
  reason: 'guard_down',
  cause: `its guard ${identityOf(rule)} cannot be asked`,
  remedy: `No call passes without it. \`rollcall info ${titleOfScope(rule.guard)}\` shows its state, its tools and its rules.`,
})
