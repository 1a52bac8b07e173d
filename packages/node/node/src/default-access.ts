/** Says before a start what it means that a node is closed unless its settings or the policy of its cluster open it. */
import { join } from 'node:path'
import { StoreError } from '@rollcall/core'
import { holdsPolicy } from '@rollcall/data'
import { unsetIn } from '@rollcall/protocol'
import type { Config } from './config/settings.ts'

const OPENING: Readonly<Record<string, { readonly action: string; readonly setting: string }>> = {
  'access.read': { action: 'reading', setting: 'access.read = "everyone"' },
  'registration.policy': { action: 'registering', setting: 'registration.policy = "open"' },
}

const DARK_DNS =
  'dns.listen is set, but this node is closed and opens DNS to no network, so it would refuse every query. Name the networks of your resolvers in access.open_networks, and keep dns in access.open_views.'

const storeOf = ({ node }: Config): string => join(node.dataDir, 'store')

const opensDns = ({ access }: Config): boolean =>
  access.read === 'everyone' || (access.openNetworks.length > 0 && access.openViews.includes('dns'))

/**
 * Returns why the node must not start: DNS carries no token, and its clients would only notice that names are gone.
 * A policy decides for itself, and a new node may get one from the cluster that it joins.
 * @throws StoreError
 */
export const dnsProblem = async (config: Config, isInvited: boolean): Promise<string | undefined> => {
  if (config.dns.listen === '' || opensDns(config)) return undefined
  if (config.access.read === 'token') return DARK_DNS
  const mayHavePolicy = (await holdsPolicy(storeOf(config))) ?? (isInvited || config.mesh.join.length > 0)
  return mayHavePolicy ? undefined : DARK_DNS
}

export interface AccessCheck {
  /** Why the node would not start. */
  readonly problem?: string | undefined
  /** Present if the defaults close the node. */
  readonly notice: string | undefined
}

/**
 * For `rollcall node check`, which operators also run while the node does, and holds the lock of its store.
 * @param isOpenNow asks the running node. One that is closed already has a policy, because its settings do not close it.
 */
export const checkAccess = async (
  config: Config,
  isInvited: boolean,
  isOpenNow: () => Promise<boolean>,
): Promise<AccessCheck> => {
  const closed = unsetIn(config).flatMap((key) => OPENING[key] ?? [])
  const actions = closed.map(({ action }) => action).join(' and ')
  const settings = closed.map(({ setting }) => setting).join(' and ')
  const sentence = `closed, so ${actions} will need a token. Hand out tokens, or set ${settings}`
  try {
    const problem = await dnsProblem(config, isInvited)
    const isClosed = closed.length > 0 && (await holdsPolicy(storeOf(config))) !== true
    return { problem, notice: isClosed ? sentence : undefined }
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'locked') throw error
    const unless = 'unless the cluster has a policy, which can be read only while the node is stopped'
    const isDnsAtRisk = config.dns.listen !== '' && !opensDns(config) && (await isOpenNow())
    return {
      problem: isDnsAtRisk ? DARK_DNS : undefined,
      notice: closed.length > 0 ? `${sentence}; ${unless}` : undefined,
    }
  }
}
