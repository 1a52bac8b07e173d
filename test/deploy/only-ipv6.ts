/** Runs the two pods of a release as processes, each in a network namespace whose only way out is an IPv6 link to the other. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'

const PODS = ['six-0', 'six-1']
const hostOf = (pod) => `${pod}.six-nodes.default.svc`

export const checkOnlyIpv6 = async (desk, { containers: [{ env }] }) => {
  mkdirSync(desk.path('six-key'))
  writeFileSync(desk.path('six-key', 'cluster.key'), Buffer.alloc(32, 6))
  await desk.call(['cluster', 'init', ...PODS.map((pod) => desk.path(pod)), '--data', desk.path('six-key')])
  writeFileSync(desk.path('hosts'), PODS.map((pod, at) => `fd00::${at + 1} ${hostOf(pod)}\n`).join(''))
  const inPod = (pod, words) => {
    const variables = env.map(({ name, value = pod }) => `${name}='${value.replace('$(POD_NAME)', pod)}'`).join(' ')
    const ofImage = `ROLLCALL_CONFIG=deploy/config/image.toml ROLLCALL_REGISTRY_URL=http://127.0.0.1:8080`
    return `ip netns exec ${pod} env ${ofImage} ${variables} HOME=${desk.path(pod)} ROLLCALL_NODE_DATA_DIR=${desk.path(pod)} ${words}`
  }
  const rollcall = `${process.execPath} ${join(repoRoot, 'packages/command/cli/bin/rollcall.js')}`
  const script = [
    `mount -t tmpfs none /run && mount --bind ${desk.path('hosts')} /etc/hosts`,
    ...PODS.map((pod) => `ip netns add ${pod} && ip -n ${pod} link set lo up`),
    `ip link add eth0 netns ${PODS[0]} type veth peer name eth0 netns ${PODS[1]}`,
    ...PODS.map(
      (pod, at) => `ip -n ${pod} address add fd00::${at + 1}/64 dev eth0 nodad && ip -n ${pod} link set eth0 up`,
    ),
    ...PODS.map((pod) => `${inPod(pod, `${rollcall} node start --name ${pod}`)} >&2 &`),
    inPod(PODS[0], `${rollcall} status --wait 2m`),
    inPod(PODS[0], `curl -s http://${hostOf(PODS[1])}:8080/v1/services`),
  ].join('\n')
  // The nodes end with the shell, which is the first process of their namespace.
  const namespaces = ['--map-root-user', '--net', '--mount', '--pid', '--fork', '--kill-child']
  const shell = spawn('unshare', [...namespaces, 'sh', '-ec', script], { env: desk.environment, cwd: repoRoot })
  const { stdout, stderr } = await new Running(shell).ended
  assert.match(stdout, /^peers +1 alive$.*^converged.*"unauthenticated"/ms, stdout + stderr)
}
