/** Changes the store of a node to a new cluster key. That is one write, so a crash leaves the old state or the new one (C10b). */
import {
  changeLink,
  delMember,
  featuresOfDecision,
  featuresOfRule,
  GENESIS,
  inParts,
  KEY_HOLDER,
  putDecision,
  putFeatures,
  putLink,
  putMember,
  putRule,
  readFeaturesRow,
  readLinkRow,
  readMemberRow,
  SALT_BYTES,
  type Store,
  type StoreOp,
} from '@rollcall/core'
import { loadNodeKey } from '@rollcall/data'
import {
  decodeDecision,
  decodeRule,
  equalBytes,
  fromUtf8,
  issueCertificate,
  type NodeId,
  parseNodeId,
  type Result,
  ruleOf,
  utf8,
} from '@rollcall/protocol'
import { isValid } from '../membership/certificate.ts'
import { ClusterKeyError, clusterKeyFile, readClusterKey } from '../membership/cluster-key.ts'
import type { MembershipInit } from '../membership/membership.ts'
import { type Membership, membershipRows } from '../membership/saved-membership.ts'
import { type CarriedOver, carryOver, type Holdings } from '../rekey/carry-over.ts'
import type { Handover } from '../rekey/handover-file.ts'

/** The log and the audit chain name this many changes of each kind, and count the rest. */
const NAMED_MAX = 200

/** @param before has the key that has signed what is in the store. @throws ClusterKeyError before it has changed anything. */
export const takeHandover = async (
  init: MembershipInit,
  handover: Handover,
  before: Membership,
): Promise<Membership> => {
  const { config, store, log } = init
  const { clusterKey, certificates, first } = handover
  const { nodeId, signer } = await loadNodeKey(config.node.dataDir, init.invitation?.seed)
  const certificate = certificates.get(nodeId) ?? (await lateCertificate(init, handover, before, nodeId))
  const handed = {
    decisions: handover.decisions.map((bytes) => readable(decodeDecision(bytes))),
    rules: handover.rules.map((bytes) => readable(decodeRule(bytes))),
  }
  const { retiredKeys } = first.rekey
  const { old, deletions } = await readHoldings(store)
  // The ids of two keys ago are not in the handover, so everything would look new.
  const isNext = equalBytes(retiredKeys[0] ?? clusterKey, before.clusterKey)
  const now = await carryOver({
    handover,
    handed,
    nowMs: init.nowMs,
    old: isNext ? old : { decisions: [], rules: [] },
    signer: config.node.mode === 'edge' ? undefined : { ...signer, certificate },
  })
  const members = before.members.filter(({ id }) => certificates.has(id))
  const membership = { ...before, clusterKey, certificate, retiredKeys, members }
  const lines = [
    ...linesOf(now),
    ...(isNext ? [] : ['dropped: all that only this node had, because it has missed a handover']),
  ]
  const batch = [
    ...deletions,
    ...now.decisions.map(putDecision),
    ...now.rules.map(putRule),
    ...membershipRows(membership),
    ...(await memberRows(store, handover)),
    await featuresRow(store, now),
    ...(await auditRows(init, handover, [...leftOutOf(handed, first), ...lines])),
  ]
  await store.write(batch, { durable: true })
  log.info('the cluster key was replaced; the old one no longer counts at this node')
  for (const line of lines) log.warn(`the review did not see a change; ${line}`)
  return membership
}

/** For a node that has joined after the review, and for a backup that was restored without the key of its node. */
const lateCertificate = async (
  { config, invitation, nowMs }: MembershipInit,
  { clusterKey }: Handover,
  before: Membership,
  nodeId: NodeId,
): Promise<Uint8Array> => {
  if (invitation !== undefined && (await isValid({ ...invitation, clusterKey }, nodeId))) return invitation.certificate
  const key = (await isValid(before, nodeId)) ? undefined : await readClusterKey(clusterKeyFile(config).path)
  if (key !== undefined && equalBytes(key.publicKey, clusterKey)) return issueCertificate(key, nodeId, nowMs)
  throw new ClusterKeyError(
    `the handover leaves out this node, and its store was not changed. If the node should stay in the cluster, run \`rollcall cluster invite ${nodeId}\` with the new key, and start it with that in ROLLCALL_JOIN.`,
  )
}

const readable = <T>(result: Result<T>): T => {
  if (result.ok) return result.value
  throw new ClusterKeyError(
    `the handover holds something that this version cannot read (${result.message}). Nothing was changed. Upgrade this node.`,
  )
}

/** A row that cannot be read counts for nothing at a start either. */
const readHoldings = async (
  store: Store,
): Promise<{ readonly old: Holdings; readonly deletions: readonly StoreOp[] }> => {
  const deletions: StoreOp[] = []
  const read = async <T>(table: 'decision' | 'rule', decode: (bytes: Uint8Array) => Result<T>): Promise<T[]> => {
    const all: T[] = []
    for await (const [key, value] of store.scan(table)) {
      deletions.push({ kind: 'del', table, key })
      const decoded = decode(value)
      if (decoded.ok) all.push(decoded.value)
    }
    return all
  }
  return {
    old: { decisions: await read('decision', decodeDecision), rules: await read('rule', decodeRule) },
    deletions,
  }
}

const linesOf = ({ carried, dropped }: CarriedOver): readonly string[] =>
  Object.entries({ 'carried over': carried, dropped }).flatMap(([verb, texts]) =>
    [...texts.slice(0, NAMED_MAX), ...(texts.length > NAMED_MAX ? [`${texts.length - NAMED_MAX} more`] : [])].map(
      (text) => `${verb}: ${text}`,
    ),
  )

/** The handover ends those tokens, nodes and teams by decisions of its own date. */
const leftOutOf = ({ decisions }: Holdings, { issuedAtMs }: Handover['first']): readonly string[] =>
  decisions
    .filter((one) => one.issuedAtMs === issuedAtMs && (one.kind === 'revoke' || one.kind === 'remove'))
    .map(({ tokenId, subjects }) => `left out: ${tokenId === undefined ? subjects : `the token ${tokenId}`}`)

const memberRows = async (store: Store, { certificates }: Handover): Promise<readonly StoreOp[]> => {
  const rows: StoreOp[] = []
  for await (const [key, value] of store.scan('member')) {
    const [id, row] = [parseNodeId(fromUtf8(key) ?? ''), readMemberRow(value)]
    if (id !== undefined && row.ok)
      rows.push(certificates.has(id) ? putMember(id, { ...row.value, hasOldKey: true }) : delMember(id))
  }
  return rows
}

const featuresRow = async (store: Store, { decisions, rules }: Holdings): Promise<StoreOp> => {
  const row = await store.get('meta', utf8('features'))
  const stored = row && readFeaturesRow(row)
  const used = [
    ...decisions.flatMap(featuresOfDecision),
    ...rules.map(ruleOf).flatMap(featuresOfRule),
    ...(rules.length > 0 ? ['rules'] : []),
  ]
  return putFeatures([...new Set([...(stored?.ok ? stored.value : []), ...used])])
}

const auditRows = async (
  { config, store, nowMs }: MembershipInit,
  { first }: Handover,
  lines: readonly string[],
): Promise<readonly StoreOp[]> => {
  let head = GENESIS
  for await (const [, value] of store.scan('audit', { reverse: true, limit: 1 })) {
    const link = readLinkRow(value)
    // A new link could only overwrite others.
    if (!link.ok) return []
    head = link.value
  }
  const deed = { action: first.kind, subject: first.id, name: config.node.name }
  return (lines.length === 0 ? [''] : inParts(lines)).map((detail) => {
    const change = { ...deed, detail, actor: KEY_HOLDER, salt: first.signature.slice(0, SALT_BYTES) }
    const link = changeLink(head, change, { atMs: nowMs, changedAtMs: first.issuedAtMs })
    head = link
    return putLink(link)
  })
}
