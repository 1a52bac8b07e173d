/** One use of each command. The lines run in this order, several times, so each undoes what stands in the way of the next round. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeProgram } from '@rollcall/cli'
import { RollcallClient } from '@rollcall/client'
import { until } from '../../e2e/support/wait.ts'

/**
 * `#` stands for the number of the round. `NAME = LINE` keeps the output for a later `$NAME`. A line runs with the token of the team,
 * after `admin:` with that of an admin, after `key:` with the cluster key, and after `file:` with a key file.
 */
const LINES = `
version
help
completion bash
whoami
dashboard
watch --since 0-0
search
search forecast by city
search --tools echo a text
info bench/shop-0
tools bench/shop-0
resolve bench/shop-0
history bench/shop-0
doctor bench/shop-0
can bench/shop-0:echo
call bench/shop-0:echo --data {"text":"hi"}
call bench/guarded:echo --data {"text":"hi"}
call bench/orders:get_0
call bench/translator Hello
connections
links
status
node status
node peers
node check
node config show
admin: node drain
admin: node drain --undo
connect cursor --write --tools bench/shop-0
import servers.json --out imported-#.yaml
context add work-# http://127.0.0.1:1
context list
context remove work-#
service list
service info bench/shop-0
service allow bench/shop-1 bench
service disable bench/shop-1:echo
service enable bench/shop-1:echo
service watchers bench/shop-1 desk
service restart bench/shop-1
service create made-#
service update made-# --expire 2h
service rotate made-#
service remove made-#
admin: service approval on
admin: service approve bench/shop-1 --yes
admin: service approval off
CHILD = token mint --scope search --json
admin: token revoke $CHILD --remove-instances
admin: alerts list
admin: alerts test
admin: alerts mute bench/shop-1 --for 1h
admin: alerts unmute bench/shop-1
admin: audit log
admin: audit log --calls
admin: backup backup-# --online
restore backup-# --data restored-#
key: team create team-#
key: team list
key: team token team-#
key: team remove team-# --yes
MINTED = key: token mint --cluster --scope search --json
key: token list
REPLACED = key: token replace $MINTED --json
key: token revoke $REPLACED
key: cluster export
key: cluster apply policy.toml --yes
key: cluster invite --address 127.0.0.1
key: cluster invitations
cluster init prod-# --node m1.example.org --node m2.example.org --node m3.example.org
context use prod-#
context remove prod-#
file: keys new
file: keys show
file: keys derive --index 0 --out agent-#.json
file: developer register --name Ada
file: developer show
file: handle claim ada-#
ENTITY = file: register --name weather-# --url http://127.0.0.1:1 --key agent-#.json --developer-key key-#.json -q
file: update --key agent-#.json --summary Forecasts
file: name bind $ENTITY forecasts
file: name release ada-#/forecasts
file: handle release ada-#
file: deregister --key agent-#.json
BANNED = file: register --name banned-# --url http://127.0.0.1:1 -q
key: ban $BANNED
admin: bans
key: unban $BANNED
key: remove --unused --older-than 30d --yes
`
  .trim()
  .split('\n')

const WITH_PEER = ['audit verify --all-nodes', 'cluster remove second']

/** The commands that cannot be timed as one short run, each with the benchmark that times it, or the reason. */
export const COMMANDS_ELSEWHERE = {
  'node start': 'million',
  run: 'day',
  mcp: 'bridge',
  'cluster rekey': 'rekey',
  dev: 'million and day, because it starts nodes and a watcher',
  'node forget': 'a node counts as dead only after the silence that the seeded entities must survive',
  login: 'it needs an identity provider',
  logout: 'it needs an identity provider',
}

const leavesOf = ({ path, verbs }) => (verbs.length === 0 ? [path.join(' ')] : verbs.flatMap(leavesOf))

const partsOf = (text) => /^(?:(?<kept>[A-Z]+) = )?(?:(?<who>admin|key|file): )?(?<line>.*)$/.exec(text).groups

/** Returns the declared commands that are neither used here nor named above. */
export const commandsLeftOut = () =>
  leavesOf(describeProgram()).filter(
    (name) =>
      !(name in COMMANDS_ELSEWHERE) &&
      ![...LINES, ...WITH_PEER].some((text) => `${partsOf(text).line} `.startsWith(`${name} `)),
  )

export const timeCommands = async ({ run, home, token, admin }, meter, round, note) => {
  writeFileSync(join(home, 'servers.json'), '{"mcpServers":{"wiki":{"url":"http://127.0.0.1:1/mcp"}}}')
  writeFileSync(join(home, 'policy.toml'), (await run('cluster export')).output)
  const outputs = {}
  for (const text of LINES) {
    const { kept, who, line } = partsOf(text)
    const variables = {
      ROLLCALL_REGISTRY_URL: meter.url,
      ROLLCALL_TOKEN: { admin, file: admin, key: '' }[who] ?? token,
      ...(who === 'file' && { ROLLCALL_KEY: `key-${round}.json` }),
    }
    const filled = line.replaceAll('#', round).replace(/\$([A-Z]+)/g, (_, name) => outputs[name])
    const ms = await meter.during(async () => {
      const { output, ms: ownMs } = await run(filled, variables, line.startsWith('watch'))
      if (kept) outputs[kept] = output.startsWith('{') ? JSON.parse(output).id : output
      return ownMs
    })
    note(`rollcall ${line.replace(/ --data .*/, '').slice(0, 50)}`, ms)
  }
  // `token revoke` uses this route only for a token that has instances.
  await new RollcallClient({ registries: [meter.url], token: admin }).unrouteInstances(outputs.CHILD, admin)
}

/** Lets a second node join, and removes it. That takes long, so it has only one round. */
export const timeWithPeer = async ({ run, startNode, admin }, meter, note) => {
  const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' }
  const peer = await startNode('second')
  const time = async (line) => {
    const variables = { ROLLCALL_REGISTRY_URL: `${meter.url},${peer.url}`, ROLLCALL_TOKEN: admin }
    note(`rollcall ${line}`, await meter.during(async () => (await run(line, variables)).ms))
  }
  const body = JSON.stringify({ address: peer.mesh })
  assert.ok((await fetch(`${meter.url}/v1/network/peers`, { method: 'POST', headers, body })).ok)
  await until(180_000, 'the token at the peer', async () => (await fetch(`${peer.url}/v1/cluster`, { headers })).ok)
  await until(180_000, 'a ready peer', async () => {
    const { nodes } = await (await fetch(`${meter.url}/v1/cluster`, { headers })).json()
    return nodes.some(({ name, ready }) => name === peer.name && ready)
  })
  // The first fails until the peer has witnessed a head of the chain.
  for (const line of WITH_PEER) await until(60_000, line, () => time(line).then(() => true))
}
