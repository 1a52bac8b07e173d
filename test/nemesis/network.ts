/** Hosts on a bridge, each a network namespace with a packet filter. Nothing in it has a route to the outside. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'

export interface Host {
  readonly name: string
  readonly ip: string
}

/**
 * Arguments of `unshare` that give a run its own network, mounts and process ids. The kernel removes them, and kills all nodes,
 * when the run ends in any way.
 */
export const PRIVATE: readonly string[] = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']

const SUBNET = '10.77.0'
/** Address of this process on the bridge. */
export const OWN_IP = `${SUBNET}.254`
const EMPTY_FILTER = 'table inet faults { chain input { type filter hook input priority 0; }; }'

/** Returns the reason why this machine cannot run the network, if there is one. */
export const obstacle = (): string | undefined => {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'network namespaces need root on Linux'
  const probes = [
    ['ip', 'link', 'add', 'bridge0', 'type', 'bridge'],
    ['ip', 'link', 'add', 'one', 'type', 'veth', 'peer', 'name', 'other'],
    ['nft', EMPTY_FILTER],
  ]
  for (const probe of probes) {
    const { status, stderr, error } = spawnSync('unshare', [...PRIVATE, ...probe], { encoding: 'utf8' })
    if (status !== 0) return `${probe[0]} does not work in a private namespace: ${error?.message ?? stderr.trim()}`
  }
  return undefined
}

const ip = (command: string): void => void execFileSync('ip', command.split(' '))

/** Creates the hosts. This process joins the bridge too, and no filter drops its packets. */
export const createHosts = (count: number): Host[] => {
  if (process.pid !== 1) throw new Error('refusing to change the network: expected to run in private namespaces')
  // `ip netns` keeps its names in /run, which other runs must not share.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run'])
  ip('link set lo up')
  ip('link add bridge0 up type bridge')
  ip(`address add ${OWN_IP}/24 dev bridge0`)
  return Array.from({ length: count }, (_, index) => {
    const host = { name: `n${index + 1}`, ip: `${SUBNET}.${index + 1}` }
    ip(`netns add ${host.name}`)
    ip(`link add to-${host.name} up master bridge0 type veth peer name eth0 netns ${host.name}`)
    ip(`-n ${host.name} address add ${host.ip}/24 dev eth0`)
    ip(`-n ${host.name} link set eth0 up`)
    ip(`-n ${host.name} link set lo up`)
    return host
  })
}

const nft = async (host: Host, script: string): Promise<void> => {
  await promisify(execFile)('ip', ['netns', 'exec', host.name, 'nft', script])
}

/** Makes each of `hosts` drop this share of the packets from `senders`. */
export const drop = async (hosts: readonly Host[], senders: readonly Host[], percent = 100): Promise<void> => {
  const from = `ip saddr { ${senders.map((sender) => sender.ip).join(', ')} }`
  const share = percent < 100 ? `numgen random mod 100 < ${percent}` : ''
  await Promise.all(hosts.map((host) => nft(host, `${EMPTY_FILTER}; add rule inet faults input ${from} ${share} drop`)))
}

export const dropNothing = (host: Host): Promise<void> => nft(host, 'flush ruleset')
