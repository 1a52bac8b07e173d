/** A way to cause each kind of problem, mostly at the node c. Each resolves with the function that repairs it. */
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { mock } from 'node:test'
import { NODE_TOKEN_PREFIX } from '@rollcall/node'
import { signDecision } from '@rollcall/protocol'
import { createCa, issue, pemOfKey } from '../../packages/command/cluster/src/machines/certificates.ts'
import { Agent } from '../../packages/registry/runtime/test/support/agent.ts'
import { eventually, USUAL_LAG_MS } from './site.ts'

const DAY_MS = 86_400_000
const CLOSED_PORT = '127.0.0.1:1'
const WAYS_OF_ENTRIES = ['rollcall/transitions/1', '/rollcall/sync/1', '/rollcall/repair/1', '/rollcall/entity/1']
export const OPEN_POLICY = '[access]\nread = "everyone"\n[registration]\npolicy = "open"\n'

let agents = 0
const register = ({ registry }) =>
  registry.entities.register(new Agent(++agents).registration(Date.now(), {}), { requestId: 'r', address: '127.0.0.1' })

const restarted = async (machine, ...settings) => {
  await machine.restart(settings)
  return () => machine.restart()
}

const withSettings =
  (...settings) =>
  ({ c }) =>
    restarted(c, ...settings)

const withFile =
  (text) =>
  ({ c }) => {
    writeFileSync(c.file, text)
    return () => writeFileSync(c.file, '# Nothing is set here.\n')
  }

const blocking = (machine, ...protocols) => {
  machine.blocked = protocols
  return () => {
    machine.blocked = []
  }
}

const cutOff = ({ network, c }) => {
  network.partition([c.id])
  return () => network.heal()
}

/** Gives an object another value for a member, also for a getter of its class. */
const overriding = (object, name, value) => {
  Object.defineProperty(object, name, { value, configurable: true })
  return () => delete object[name]
}

const filledTo =
  (share) =>
  async ({ a, c }) => {
    while (a.state.units < 40) await register(a)
    await eventually('the entries at c', () => c.state.units === a.state.units)
    return restarted(c, `limits.entities=${Math.ceil(a.state.units / share)}`)
  }

const withModel =
  (model) =>
  ({ c }) => {
    const none = { name: 'small', fingerprint: '', progress: '' }
    c.registry.search.reportModel({ ...none, ...model })
    return () => c.registry.search.reportModel(none)
  }

const joined = async (site, name, ...settings) => {
  const machine = await site.machine(name).start(settings)
  await eventually(`the status of ${name}`, () => site.a.state.members.get(machine.id)?.status?.ready)
  return machine
}

const leaving = (site, machine) => async () => {
  await machine.stop()
  await site.run(`cluster remove ${machine.id}`)
}

/** The last one leaves the cluster with a policy, under which nodes cannot differ in access. */
export const CAUSES = {
  member_missing: cutOff,
  store_failing: async ({ a, c }) => {
    c.disk.failsWrites = true
    await register(a)
    return () => {
      c.disk.failsWrites = false
    }
  },
  // An edge node on another machine cannot pass requests to loopback URLs.
  node_not_ready: async (site) => {
    const edge = await joined(site, 'edge', 'node.mode=edge')
    return leaving(site, edge)
  },
  node_syncing: async (site) => {
    const late = Object.assign(site.machine('late'), { blocked: WAYS_OF_ENTRIES })
    await late.start(['alerts.receivers=[]', 'mesh.join=/dns4/a.invalid/tcp/9001/ws'])
    return leaving(site, late)
  },
  node_full: filledTo(1),
  node_almost_full: filledTo(0.89),
  nodes_unconnected: ({ network, b, c }) => {
    network.cut(b.id, c.id)
    return () => network.reconnect(b.id, c.id)
  },
  data_differs: async ({ a, c }) => {
    const unblock = blocking(c, ...WAYS_OF_ENTRIES)
    await register(a)
    return unblock
  },
  rules_differ: async ({ c, run }) => {
    const unblock = blocking(c, '/rollcall/decisions/1')
    await run('token mint --cluster --scope search --note late')
    return unblock
  },
  settings_invalid: withFile('[metrics]\nlisten = 7'),
  restart_needed: withFile('[metrics]\nlisten = "127.0.0.1:9465"'),
  // A flag sets the level too.
  settings_ignored: withFile('[log]\nlevel = "debug"'),
  duplicate_node: async (site) => {
    const copy = Object.assign(site.machine('copy'), { meshName: 'copy' })
    cpSync(site.c.folder, copy.folder, { recursive: true })
    await copy.start(['alerts.receivers=[]', 'node.name=c'])
    return () => copy.stop()
  },
  settings_differ: withSettings('heartbeat.inactive_threshold_seconds=400'),
  clock_differs: ({ c }) => overriding(c.clock, 'wallMs', () => Date.now() - 600_000),
  node_refused: ({ c }) => {
    c.changeReport = (report) => ({ ...report, supported: report.supported.slice(1) })
    return () => {
      c.changeReport = (report) => report
    }
  },
  // A handover marks each member like this, until its status arrives again.
  handover_waiting: async (site) => {
    const heal = cutOff(site)
    await eventually('the silence of c', () => !site.b.registry.cluster.view().whole)
    site.b.state.members.get(site.c.id).hasOldKey = true
    return heal
  },
  removed_node_running: async (site) => {
    const removed = await joined(site, 'removed', 'alerts.receivers=[]')
    site.network.cut(removed.id, site.a.id)
    site.network.cut(removed.id, site.b.id)
    await site.run(`cluster remove ${removed.id}`)
    return () => removed.stop()
  },
  address_unreachable: async ({ c }) => {
    c.dials = ['/memory/nobody']
    const restart = await restarted(c)
    c.dials = []
    return restart
  },
  node_draining: async ({ c, run }) => {
    await run('node drain', c)
    return () => run('node drain --undo', c)
  },
  weaker_access: withSettings('access.read=token'),
  access_differs: withSettings('log.calls=true'),
  token_expiring: async ({ a, c, key, run }) => {
    const sha256 = 'a'.repeat(64)
    const grant = { sha256, scopes: ['search'], teams: [], expiresAtMs: Date.now() + DAY_MS, note: '' }
    await a.registry.cluster.decide(
      signDecision(key, { kind: 'grant', issuedAtMs: Date.now() - 89 * DAY_MS, subjects: [], grant }),
    )
    const { tokens } = c.registry.cluster
    tokens.noteUse(await eventually('the token at c', () => tokens.find(sha256)))
    return () => run(`token revoke --cluster ${sha256.slice(0, 12)}`)
  },
  token_limit: ({ founders }) => {
    const repairs = founders.map(({ state }) => overriding(state.decisions.tokens, 'size', 4_000))
    return () => repairs.map((repair) => repair())
  },
  backup_failed: ({ c }) => restarted(c, `node.backup_dir=${join(c.file, 'below-a-file')}`),
  certificate_expiring: async ({ c }) => {
    const issuedMs = Date.now() - 818 * DAY_MS
    const { chain, key } = await issue(await createCa('test', issuedMs), 'c.invalid', issuedMs)
    writeFileSync(`${c.folder}.pem`, chain.join('') + pemOfKey(key))
    return restarted(c, `http.tls_certificate_file=${c.folder}.pem`, `http.tls_key_file=${c.folder}.pem`)
  },
  file_unusable: async ({ c }) => {
    const file = `${c.folder}.tokens`
    writeFileSync(file, 'this is no list of tokens\n')
    await c.restart([`security.admin_token_file=${file}`])
    await fetch(`${c.node.url}/v1/cluster`, { headers: { authorization: `Bearer ${NODE_TOKEN_PREFIX}x` } })
    return () => rmSync(file)
  },
  disk_filling: ({ c }) => {
    const { statfs } = files
    const nearlyFull = { bavail: 3, blocks: 100, bsize: 4_096 }
    const mocked = mock.method(files, 'statfs', async (path) => (path === c.folder ? nearlyFull : statfs(path)))
    syncBuiltinESMExports()
    return () => {
      mocked.mock.restore()
      syncBuiltinESMExports()
    }
  },
  overloaded: ({ c }) => {
    c.lagMs = 600
    return () => {
      c.lagMs = USUAL_LAG_MS
    }
  },
  receiver_failing: async ({ c, receivers, command }) => {
    const all = [...receivers, { name: 'pager', url: `http://${CLOSED_PORT}/secret` }]
    const restart = await restarted(c, `alerts.receivers=${JSON.stringify(all)}`)
    await eventually('c', () => c.registry.cluster.readiness().ready)
    await command('alerts test pager', c)
    return restart
  },
  issuer_failing: withSettings(
    `access.issuers=[{"issuer": "https://${CLOSED_PORT}", "audiences": ["rollcall"]}]`,
    'access.grants=[{"claims": {"group": "staff"}, "scopes": ["search"]}]',
  ),
  link_failing: withSettings(`links.registries=[{"name": "partner", "url": "http://${CLOSED_PORT}"}]`),
  model_unused: withModel({ problem: 'its files are damaged' }),
  models_differ: withModel({ fingerprint: 'f00d' }),
  dormant_limit: ({ c }) => overriding(c.state.settings, 'dormantMax', 0),
  inherited_data: ({ c }) => overriding(c.state.inherited, 'size', 3),
  dns_closed: async ({ c, apply }) => {
    await c.restart(['dns.listen=127.0.0.1:0'])
    await eventually('c', () => c.registry.cluster.readiness().ready)
    await apply('[access]\nread = "token"\n')
    return async () => {
      await apply(OPEN_POLICY)
      await c.restart()
    }
  },
}
