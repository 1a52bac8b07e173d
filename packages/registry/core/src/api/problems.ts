/**
 * Declares every kind of problem that a cluster can have (S6). The status, the doctor, the dashboard, alerts and metrics all show
 * the list that follows from this table, and judge nothing themselves.
 */
import type { NodeId, Problem } from '@rollcall/protocol'

export interface ProblemDeclaration {
  /** An error makes the cluster unhealthy, and a warning does not. */
  readonly severity: Problem['severity']
  /** @param who the names of the nodes that it is about. @param detail what the finder of this kind has seen. */
  readonly text: (who: string, detail: string) => string
  readonly remedy: string
  /** Nodes give different answers while it lasts, so the cluster has not converged. */
  readonly diverges?: true
  /** Restarts and changes cause it for a while, so it is an alert only once it has lasted this long. */
  readonly patienceMinutes?: number
  /** The type of its alerts, if that is not `cluster.problem`. */
  readonly alert?: 'node.down' | 'access.differs' | 'token.expiring'
  /** `GET /v1/cluster` repeats errors in `reasons` and warnings in `warnings`, unless this names the other list. */
  readonly listedIn?: 'reasons' | 'warnings'
}

const DECLARATIONS = {
  member_missing: {
    severity: 'error',
    text: (who, cause) => `no status arrives from ${who}, whose changes may be missing here${cause && ` (${cause})`}`,
    remedy: 'start or reconnect the node, or if it is gone for good, run `rollcall cluster remove`',
    alert: 'node.down',
  },
  store_failing: {
    severity: 'error',
    text: (who, cause) => `${who} cannot use its store${cause && `, and says: ${cause}`}`,
    remedy: 'make room on its disk, or repair the disk',
    diverges: true,
    alert: 'node.down',
  },
  node_not_ready: {
    severity: 'error',
    text: (who, reason) => `${who} is not ready, and says: ${reason}`,
    remedy: 'let clients use the other nodes until that is repaired',
    patienceMinutes: 5,
  },
  node_syncing: {
    severity: 'error',
    text: (who, activity) => `${who} ${activity}`,
    remedy: 'wait a moment, and if it lasts, read `/ready` and the log of that node',
    diverges: true,
    patienceMinutes: 5,
  },
  node_full: {
    severity: 'error',
    text: (who) => `${who} is full and rejects registrations`,
    remedy: 'run `rollcall remove --unused`, raise limits.entities, or give the node more memory',
    diverges: true,
  },
  nodes_unconnected: {
    severity: 'error',
    text: (who, addresses) => `${who} are not connected, and look for ${addresses}`,
    remedy: 'open that port between them, or if an address is wrong, set node.address at that node',
    patienceMinutes: 2,
  },
  data_differs: {
    severity: 'error',
    text: (who) => `the registrations at ${who} differ from those at other nodes`,
    remedy: 'look for a node that hangs, is cut off or is full; the page "Nodes" of the dashboard lists what differs',
    diverges: true,
    patienceMinutes: 5,
  },
  rules_differ: {
    severity: 'error',
    text: (who) => `the rules, tokens or policy at ${who} differ from those at other nodes`,
    remedy: 'reconnect the node, or stop it, because it may still allow what was forbidden or revoked',
    diverges: true,
    patienceMinutes: 1,
  },
  settings_invalid: {
    severity: 'error',
    text: (who, file) => `${who} cannot load its settings file ${file}, and may not start again`,
    remedy: 'correct the file; the log of that node says what is wrong',
    patienceMinutes: 1,
  },
  duplicate_node: {
    severity: 'error',
    text: (who) => `two processes use the key of ${who}, as after copying a data directory`,
    remedy: 'stop the copy and invite it with an empty directory (this problem ends two minutes later)',
    listedIn: 'warnings',
  },
  settings_differ: {
    severity: 'error',
    text: (_, values) => values,
    remedy: 'use the same values on all nodes, and restart them one at a time',
    patienceMinutes: 5,
    listedIn: 'warnings',
  },
  clock_differs: {
    severity: 'error',
    text: (_, offset) => `the clock of ${offset}`,
    remedy: 'synchronize the clocks, for example with NTP',
    listedIn: 'warnings',
  },
  node_refused: {
    severity: 'error',
    text: (who, version) => `${who} is refused: ${version} is too old for this cluster`,
    remedy: 'upgrade it, or remove it if it is gone',
    diverges: true,
    listedIn: 'warnings',
  },
  handover_waiting: {
    severity: 'error',
    text: (who) => `the cluster key was replaced, and the old one may still count at ${who}`,
    remedy: 'restart each with the same handover file as the other nodes, or remove it',
    patienceMinutes: 5,
    listedIn: 'warnings',
  },
  removed_node_running: {
    severity: 'warning',
    text: (who, removed) =>
      `${who} has refused ${removed}, which was removed but still runs, and may accept old keys and revoked tokens`,
    remedy: 'stop that node, and delete its data directory (this problem ends two minutes later)',
    patienceMinutes: 5,
  },
  address_unreachable: {
    severity: 'warning',
    text: (who, causes) => `${causes}, says ${who}`,
    remedy: 'start the node at that address, or take the address out of mesh.join',
    patienceMinutes: 15,
    listedIn: 'reasons',
  },
  node_draining: {
    severity: 'warning',
    text: (who) => `${who} is draining, and takes no writes or heartbeats`,
    remedy: 'stop it, or run `rollcall node drain --undo` there',
    patienceMinutes: 15,
  },
  restart_needed: {
    severity: 'warning',
    text: (who, keys) => `the settings file of ${who} has changes that are not in effect: ${keys}`,
    remedy: 'restart that node',
    patienceMinutes: 5,
  },
  settings_ignored: {
    severity: 'warning',
    text: (who, overruling) => `${overruling} in the settings of ${who}`,
    remedy:
      'delete it from those settings, or set it in the place that counts, such as the file for `rollcall cluster apply`',
  },
  dns_closed: {
    severity: 'warning',
    text: (who) => `the DNS server of ${who} refuses every query, because queries have no token`,
    remedy:
      'name the networks of your resolvers in access.open_networks: in the policy, and in the settings of a node that sets access.read',
  },
  weaker_access: {
    severity: 'warning',
    text: (who, gap) => `${who} lets anyone ${gap}`,
    remedy: 'give it the access.read and registration.policy of the other nodes, or run `rollcall cluster apply`',
    alert: 'access.differs',
  },
  access_differs: {
    severity: 'warning',
    text: (_, difference) => difference,
    remedy:
      '`rollcall cluster export` shows the difference, and `rollcall cluster apply` sets one policy for all nodes',
    alert: 'access.differs',
  },
  token_expiring: {
    severity: 'warning',
    text: (_, expiry) => expiry,
    remedy: 'replace it and revoke it, or if it has a parent, create a new one with that',
    alert: 'token.expiring',
  },
  token_limit: {
    severity: 'warning',
    text: (_, count) => `the cluster has minted ${count} tokens that it can ever mint with this key`,
    remedy: 'let people and jobs log in instead (access.issuers), or drop the ended ones with `rollcall cluster rekey`',
  },
  backup_failed: {
    severity: 'warning',
    text: (who, failure) => `${who} ${failure}`,
    remedy: "make room in node.backup_dir, or let the node's user write there",
  },
  certificate_expiring: {
    severity: 'warning',
    text: (who, time) => `the TLS certificate of ${who} ends at ${time}`,
    remedy: 'renew it, for a folder of `rollcall cluster init` as for an upgrade',
  },
  file_unusable: {
    severity: 'warning',
    text: (who, failure) => `${who} cannot use ${failure}`,
    remedy: 'correct the file, which needs no restart; the log of that node says what is wrong',
    patienceMinutes: 1,
  },
  disk_filling: {
    severity: 'warning',
    text: (who, space) => `the disk of ${who} has only ${space}`,
    remedy: 'make room or enlarge it, because a node with a full disk stops serving',
  },
  node_almost_full: {
    severity: 'warning',
    text: (who, percent) => `${who} uses ${percent} % of its capacity, and will soon reject registrations`,
    remedy: 'run `rollcall remove --unused`, raise limits.entities, or give the node more memory',
  },
  overloaded: {
    severity: 'warning',
    text: (who, sign) => `${who} has more work than it can do: within the last five minutes, ${sign}`,
    remedy: 'slow down the senders that its log names, or give it a faster processor',
    patienceMinutes: 10,
  },
  receiver_failing: {
    severity: 'warning',
    text: (who, failures) => `${who} cannot deliver alerts to ${failures}`,
    remedy: 'repair the receiver or its URL, and run `rollcall alerts test` at that node',
    patienceMinutes: 5,
  },
  issuer_failing: {
    severity: 'warning',
    text: (who, failures) => `${who} cannot load the keys of ${failures}`,
    remedy: 'let the node reach the issuer, or correct access.issuers, because logins with new keys fail meanwhile',
    patienceMinutes: 5,
  },
  link_failing: {
    severity: 'warning',
    text: (who, failures) => `${who} cannot read the linked registry ${failures}`,
    remedy: 'check its URL and token with `rollcall links`, or remove the link',
    patienceMinutes: 15,
  },
  model_unused: {
    severity: 'warning',
    text: (who, cause) => `search.model on ${who}: ${cause}`,
    remedy: 'read the log of that node; search works meanwhile',
    patienceMinutes: 15,
  },
  models_differ: {
    severity: 'warning',
    text: (_, models) => `nodes find different tools, because they search with ${models}`,
    remedy: 'give all nodes the same search.model, and check that each has loaded it',
    patienceMinutes: 15,
  },
  dormant_limit: {
    severity: 'warning',
    text: (who) =>
      `${who} deletes its oldest records of removals, so a node with very old data could bring removed instances back`,
    remedy: 'raise limits.dormant_tombstones',
  },
  inherited_data: {
    severity: 'warning',
    text: (who, count) =>
      `${count} instances or teams on ${who} have data of an earlier release that other nodes do not receive`,
    remedy: '`rollcall node check` lists them; ask their owners to register again',
  },
} as const satisfies Readonly<Record<string, ProblemDeclaration>>

export type ProblemKind = keyof typeof DECLARATIONS

/** Programs and dashboards match these names, so none may change. */
export const PROBLEM_KINDS: Readonly<Record<ProblemKind, ProblemDeclaration>> = DECLARATIONS

/** Returns undefined for a kind that a node of a later release has reported. */
export const declarationOf = ({ kind }: Pick<Problem, 'kind'>): ProblemDeclaration | undefined =>
  Object.hasOwn(PROBLEM_KINDS, kind) ? PROBLEM_KINDS[kind as ProblemKind] : undefined

/** What a finder has seen. The declaration of its kind turns it into a problem. */
export interface ProblemFinding {
  readonly kind: ProblemKind
  readonly nodes: readonly NodeId[]
  readonly detail?: string
  /** Tells it from other problems of its kind, and stays while it lasts. By default, the nodes do that. */
  readonly subject?: string
  /** Its start on the system clock, if that was before it could be found. */
  readonly sinceMs?: number
}
