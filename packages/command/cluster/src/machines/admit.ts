/** Decides which machines a cluster has after a run of `cluster init`, and signs the invitations that they lack (C12). */
import { randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { MACHINES_FILE, type Machine, MESH_PORT, type Place } from '@rollcall/connection'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import {
  ADDRESSES_MAX,
  type ClusterKey,
  formatInvitation,
  type Handover,
  type Invitation,
  multiaddrOf,
  parseInvitation,
} from '@rollcall/node'
import {
  CLUSTER_TOKEN_PREFIX,
  decodeDecision,
  equalBytes,
  type HostPort,
  hashOfToken,
  issueCertificate,
  type NodeId,
  nodeIdOf,
  signDecision,
} from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'

export interface AdmitInit {
  readonly present: readonly Machine[]
  /** Those of `--node`. */
  readonly named: readonly HostPort[]
  /** Undefined while it is in the safe. */
  readonly key: ClusterKey | undefined
  /** That of `key`. */
  readonly handover: Handover | undefined
  /** For a restore: the nodes that the backup knows. */
  readonly lost: readonly NodeId[] | undefined
  readonly keyPath: string
  readonly nowMs: number
}

export interface Admitted {
  readonly machines: readonly Machine[]
  /** Those with a new invitation. */
  readonly invited: readonly Machine[]
  /** Present if the invitations create it, because the nodes are new or their key is. */
  readonly adminToken: string | undefined
  /** The private keys that machines have yet to get, by their name. No invitation has one, because the folder keeps those. */
  readonly seeds: ReadonlyMap<string, Uint8Array>
}

/** These are files in the folder of the cluster. */
const RESERVED = /\.(?:key|pem|toml|token|jsonl?)$/

export const invitationOf = ({ name, invitation }: Machine): Invitation => {
  const parsed = parseInvitation(invitation)
  if (parsed.ok) return parsed.value
  throw new UsageError(`the invitation of ${name} in ${MACHINES_FILE} is damaged; restore that file from a copy.`)
}

/** `m1.example.org` is `m1`, unless another machine has that name. */
const withPlace = (places: readonly Place[], { host, port }: HostPort): readonly Place[] => {
  if (places.some((one) => one.host === host)) return places.map((one) => (one.host === host ? { ...one, port } : one))
  const whole = host.replaceAll(':', '_')
  const names = [...(isIP(host) ? [] : host.split('.', 1)), whole]
  const name = names.find((one) => !RESERVED.test(one) && !places.some((other) => other.name === one))
  if (name === undefined)
    throw new UsageError(`the folder for ${host} would have the name of another; use another host name.`)
  return [...places, { name, host, port }]
}

/** @throws UsageError if that needs the key and it is missing, or if it is not the latest key of these machines. */
export const admit = (init: AdmitInit): Admitted => {
  const { present, named, key, handover, lost, keyPath, nowMs } = init
  const hasNewKey = isReplaced(init)
  const leftOut = hasNewKey && handover ? removedBy(handover) : []
  const staying = present.filter(({ nodeId }) => !leftOut.includes(nodeId))
  const places = named.reduce(withPlace, lost !== undefined && named.length > 0 ? [] : staying)
  if (places.length === 0) throw new UsageError('name each machine, as in --node m1.example.org.')
  const startsAnew = present.length === 0 || lost !== undefined
  const adminToken = startsAnew || hasNewKey ? CLUSTER_TOKEN_PREFIX + randomBytes(32).toString('base64url') : undefined
  const invited: Machine[] = []
  const seeds = new Map<string, Uint8Array>()
  const machines = places.map((place) => {
    const before = startsAnew ? undefined : staying.find(({ host }) => host === place.host)
    const others = places.filter((other) => other !== place).map(({ host }) => multiaddrOf({ host, port: MESH_PORT }))
    const earlier = before && invitationOf(before)
    // New nodes wait for all machines in their invitation, so one that is gone must leave it.
    const isOutdated = key !== undefined && earlier?.addresses.some((address) => !others.includes(address))
    // In a folder that 0.6.0 has written, the invitations have the keys.
    if (earlier?.seed) seeds.set(place.name, earlier.seed)
    if (before && earlier && !hasNewKey && !isOutdated)
      return { ...before, ...place, invitation: formatInvitation({ ...earlier, seed: undefined }) }
    if (key === undefined)
      throw new UsageError(`admitting ${place.name} needs the cluster key; put it back at ${keyPath}.`)
    // A node that the review has not seen gets another key, because the holder of the old cluster key may have its present one.
    const isKept = before !== undefined && (!hasNewKey || handover?.certificates.has(before.nodeId))
    const seed = generateSeed()
    if (!isKept) seeds.set(place.name, seed)
    const nodeId = isKept ? before.nodeId : nodeIdOf(nativeSigner(seed).publicKey)
    const invitation = formatInvitation({
      seed: undefined,
      certificate: issueCertificate(key, nodeId, nowMs),
      clusterKey: key.publicKey,
      addresses: others.slice(0, ADDRESSES_MAX),
      decisions: adminToken === undefined ? (earlier?.decisions ?? []) : firstDecisions(key, adminToken, init),
    })
    const machine = { ...place, nodeId, invitation }
    invited.push(machine)
    return machine
  })
  return { machines, invited, adminToken, seeds }
}

const firstDecisions = (
  key: ClusterKey,
  adminToken: string,
  { lost, present, handover, nowMs }: AdmitInit,
): Uint8Array[] => {
  const grant = {
    sha256: hashOfToken(adminToken),
    scopes: ['admin' as const],
    teams: [],
    note: 'cluster init',
    expiresAtMs: undefined,
  }
  const decisions = [signDecision(key, { kind: 'grant', issuedAtMs: nowMs, subjects: [], grant })]
  if (lost === undefined) return decisions
  const subjects = [
    ...new Set([...lost, ...present.map(({ nodeId }) => nodeId), ...(handover?.certificates.keys() ?? [])]),
  ]
  return [...decisions, signDecision(key, { kind: 'remove', issuedAtMs: nowMs, subjects })]
}

/** Returns true if the key has replaced that of the invitations. @throws UsageError if it is neither theirs nor a later one. */
const isReplaced = ({ present: [first], key, handover, keyPath }: AdmitInit): boolean => {
  if (first === undefined || key === undefined) return false
  const { clusterKey } = invitationOf(first)
  if (equalBytes(clusterKey, key.publicKey)) return false
  if (handover?.first.rekey.retiredKeys.some((one) => equalBytes(one, clusterKey))) return true
  throw new UsageError(
    `${keyPath} is an earlier key of these machines, or that of another cluster. Put their latest key there.`,
  )
}

const removedBy = ({ decisions }: Handover): readonly string[] =>
  decisions.map(decodeDecision).flatMap((one) => (one.ok && one.value.kind === 'remove' ? one.value.subjects : []))
