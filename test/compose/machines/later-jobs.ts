/** The later jobs of docs/production.md as they are printed, and a closed port. Blocking the port needs root. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { freePort } from '../../e2e/support/free-port.ts'
import { output } from '../programs.ts'
import { until } from '../view.ts'
import { certificateJobs } from './certificates.ts'
import { callAt, callsPass, PATIENCE_MS, THREE } from './first-day.ts'
import { settingJobs } from './settings.ts'
import { blocksOf } from './site.ts'

const CALL_EVERY_MS = 100

const blockedPort = async ({ site, admin }) => {
  const firewall = async (machine, rules) => {
    const pid = (await site.docker('inspect', '-f', '{{.State.Pid}}', await site.containerOf(machine))).trim()
    await output('nsenter', ['-t', pid, '-n', 'nft', rules], {})
  }
  const dropTo = (other) =>
    `add table ip test; add chain ip test out { type filter hook output priority 0; }; add rule ip test out ip daddr ${site.ipOf(other)} tcp dport 9001 drop`
  await firewall('m2', dropTo('m3'))
  await firewall('m3', dropTo('m2'))
  const tookMs = await until(PATIENCE_MS, async () => {
    const printed = await admin.shell('! rollcall status')
    return /m2 and m3 are not connected.*m2.example.org:9001.*m3.example.org:9001/.test(printed) || printed
  })
  await assert.rejects(admin.shell('rollcall status --wait 5s'), /m2 and m3 are not connected/)
  for (const name of ['m2', 'm3']) await firewall(name, 'delete table ip test')
  await admin.shell('rollcall status --wait 2m')
  return `named after ${Math.round(tookMs / 1_000)} s`
}

/** Calls through HAProxy, which follows /ready, while `work` runs. Returns the number of seconds in which any call failed. */
const failingSeconds = async ({ site, admin, team }, work) => {
  const port = await freePort()
  const servers = THREE.map(
    (name) =>
      `  server ${name} ${site.ipOf(name)}:443 ssl ca-file ${admin.path('prod/ca.pem')} check inter 1s fall 1 rise 1`,
  )
  const config = join(site.folder, 'haproxy.cfg')
  const head = ['listen calls', '  mode http', '  timeout connect 1s', '  timeout client 9s', '  timeout server 9s']
  writeFileSync(config, [...head, `  bind 127.0.0.1:${port}`, '  option httpchk GET /ready', ...servers, ''].join('\n'))
  const proxy = spawn('haproxy', ['-db', '-f', config], { stdio: 'ignore' })
  const passes = () =>
    fetch(`http://127.0.0.1:${port}/v1/calls`, {
      method: 'POST',
      headers: { authorization: `Bearer ${team.env.ROLLCALL_TOKEN}`, 'content-type': 'application/json' },
      body: JSON.stringify({ id: 'payments/ledger:get_balance' }),
    }).then(
      async (answer) => (await answer.text()).includes('done'),
      () => false,
    )
  try {
    await until(PATIENCE_MS, async () => (await passes()) || 'no call passes HAProxy')
    const calls = []
    const timer = setInterval(() => {
      const second = Math.floor(performance.now() / 1_000)
      calls.push(passes().then((hasPassed) => (hasPassed ? [] : second)))
    }, CALL_EVERY_MS)
    await work().finally(() => clearInterval(timer))
    return new Set((await Promise.all(calls)).flat()).size
  } finally {
    proxy.kill()
    await once(proxy, 'exit')
  }
}

const nodesOf = async (admin) => JSON.parse(await admin.shell('rollcall node peers --json'))

export const laterJobs = (world) => {
  const { site, admin, team } = world
  const leaver = {}
  return [
    { name: 'with the port between two machines blocked, status fails and names them', run: () => blockedPort(world) },
    {
      name: 'an upgrade needs no key, and calls go on',
      run: async () => {
        const manifest = join(site.program, 'package.json')
        writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/"version": "[^"]+/, '$&-next'))
        const seconds = await failingSeconds(world, () => admin.shell(blocksOf('Upgrade')[0]))
        for (const { version } of await nodesOf(admin)) assert.match(version, /-next$/)
        return `calls failed in ${seconds} seconds`
      },
    },
    {
      name: 'the nodes take a receiver of alerts without a restart',
      run: async () => {
        const received = []
        const receiver = createServer((request, response) => response.end(String(received.push(request.url))))
        await once(receiver.listen(0, site.ipOf('m4')), 'listening')
        const containers = () => Promise.all(THREE.map((name) => site.containerOf(name)))
        const before = await containers()
        try {
          const origin = `http://${site.ipOf('m4')}:${receiver.address().port}`
          appendFileSync(
            admin.path('prod/node.toml'),
            blocksOf('Send alerts')[0].replace('https://alerts.example.org', origin),
          )
          await admin.shell(blocksOf('Upgrade')[0])
          await until(PATIENCE_MS, () => admin.shell('rollcall alerts test').then(() => true))
        } finally {
          receiver.close().closeAllConnections()
        }
        assert.deepEqual([received[0], await containers()], ['/rollcall', before])
      },
    },
    ...settingJobs(world),
    {
      name: 'a machine is added and removed, and is listed as invited until it joins',
      run: async () => {
        const [invite, ...start] = blocksOf('Add a machine')[0].split('\n')
        await assert.rejects(admin.shell(invite), /needs the cluster key/)
        for (const name of ['cluster.key', 'ca.key']) renameSync(admin.path(name), admin.path('prod', name))
        await admin.shell(invite)
        assert.match(await admin.shell('rollcall cluster invitations'), /^NODE.*\n12D3\w+ .* m4.example.org$/)
        await assert.rejects(admin.shell('rollcall status'), /m4.example.org does not answer/)
        assert.match(await admin.shell(start.join('\n')), /^peers +3 alive$/m)
        await callsPass(world, ['m4'])
        await admin.shell('rollcall cluster remove m4 && rollcall status --wait 2m')
        assert.equal(existsSync(admin.path('prod/m4')), false)
        assert.equal(await admin.shell('rollcall cluster invitations -q'), '')
        await site.wipe('m4')
      },
    },
    ...certificateJobs(world),
    {
      name: 'a machine is replaced, on the same hardware and on new',
      run: async () => {
        const ids = new Set()
        for (const isLost of [false, true]) {
          if (isLost) await site.wipe('m3')
          assert.match(await admin.shell(blocksOf('Replace a machine')[0]), /^peers +2 alive$/m)
          await callsPass(world, THREE)
          ids.add((await nodesOf(admin)).find(({ name }) => name === 'm3').node_id)
        }
        assert.equal(ids.size, 2)
      },
    },
    {
      name: 'a nightly backup can be fetched',
      run: async () => {
        Object.assign(leaver, JSON.parse(await admin.shell('rollcall team token payments --note leaver --json')))
        // A node that lacks the backup of the day writes it, as after midnight.
        await admin.on('m1', 'docker compose exec -T node sh -c "rm -f /backups/*"')
        await until(PATIENCE_MS, async () => /\.backup$/.test(await admin.on('m1', 'ls backups')) || 'no backup')
        await admin.shell(blocksOf('Restore after losing all machines')[0])
        assert.equal((await callAt(world, 'm1', 'get_balance', leaver.token)).status, 200)
      },
    },
    {
      name: 'while the key is replaced, a load balancer that follows /ready sees calls fail for at most 10 s',
      run: async () => {
        const oldAdmin = readFileSync(admin.path('prod/admin.token'), 'utf8').trim()
        const lines = blocksOf('Replace the key')[0].replace('--out prod', `$& --without ${leaver.id}`)
        const seconds = await failingSeconds(world, () => admin.shell(lines).then(() => callsPass(world, THREE)))
        assert.ok(seconds <= 10, `calls failed in ${seconds} seconds`)
        for (const token of [leaver.token, oldAdmin])
          assert.equal((await callAt(world, 'm2', 'get_balance', token)).status, 401)
        return `calls failed in ${seconds} seconds`
      },
    },
    {
      name: 'the cluster is restored from that backup and only the newer key, and the token that it left out is refused',
      run: async () => {
        await site.wipe(...THREE)
        const heir = site.laptop('heir')
        mkdirSync(heir.path('prod'))
        for (const name of ['cluster.key', 'policy.toml'])
          copyFileSync(admin.path('prod', name), heir.path('prod', name))
        renameSync(admin.path('backups'), heir.path('backups'))
        const [backup] = readdirSync(heir.path('backups'))
        const lines = blocksOf('Restore after losing all machines')[1].replace(/rollcall-[\d-]+.backup/, backup)
        assert.match(await heir.shell(lines), /^peers +2 alive$.*the cluster matches the file/ms)
        copyFileSync(heir.path('prod/ca.pem'), team.path('watcher/config/ca.pem'))
        await team.shell('cd watcher && docker compose restart')
        const restored = { ...world, admin: heir }
        await callsPass(restored, THREE)
        for (const name of THREE) assert.equal((await callAt(restored, name, 'get_balance', leaver.token)).status, 401)
      },
    },
    {
      name: 'a new cluster that waits for a mistaken machine names it, and starts once that is replaced',
      run: async () => {
        await site.wipe(...THREE, 'watcher')
        const novice = site.laptop('novice')
        const bring = (names) =>
          `for m in ${names}; do ssh $m mkdir -p rollcall && scp -r prod/$m/* $m:rollcall && ssh $m 'cd rollcall && docker compose up -d'; done`
        await novice.shell(
          `rollcall cluster init prod --node m1.example.org --node m2.example.org --node m4.example.org`,
        )
        await novice.shell(bring('m1 m2'))
        await until(PATIENCE_MS, async () => {
          const printed = await novice.shell('! rollcall status')
          return /m2.example.org is not ready.*cannot reach \S+m4.example.org.*open port 9001/.test(printed) || printed
        })
        await novice.shell('rollcall cluster remove m4 && rollcall cluster init prod --node m3.example.org')
        assert.match(await novice.shell(`${bring('m1 m2 m3')}; rollcall status --wait 2m`), /^peers +2 alive$/m)
      },
    },
  ]
}
