/** Puts a gateway and the modules of a node together, around any registry. */

import { effectivePolicy } from '@rollcall/core'
import { policySettingsOf } from '@rollcall/protocol'
import { withOpenAccess } from '@rollcall/testkit'
import { configOf } from '../../../../base/settings/src/index.ts'
import { MemoryStore } from '../../../../registry/testkit/src/index.ts'
import { Authenticator } from '../../../http/src/index.ts'
import { Parts } from '../../../module/src/index.ts'
import { ClosingStack } from '../../../node/src/closing-stack.ts'
import { SETTINGS } from '../../../node/src/config/settings.ts'
import { MODULES } from '../../../node/src/modules.ts'
import { createGateway } from '../../src/index.ts'
import { TUNING } from '../../src/settings.ts'

/** Returns a configuration with these values by key. They are not validated, so that limits can be tiny. */
export const configWith = (values = {}) => {
  const unknown = Object.keys(values).filter((key) => !SETTINGS.some((setting) => setting.key === key))
  if (unknown.length > 0) throw new Error(`unknown settings: ${unknown.join(', ')}`)
  const open = withOpenAccess().map((setting) => setting.split('='))
  return configOf(SETTINGS, new Map([...open, ...Object.entries(values)]))
}

/** A module that needs streams to peers has its routes, and does not start. */
const withoutMesh = (module) =>
  module.streamProtocol === undefined
    ? module
    : { ...module, create: async (host) => ({ ...(await module.create(host)), start: undefined, drain: undefined }) }

/** Listens on a free port. `settings` has keys of settings and members of `Tuning`. */
export const startWithModules = async ({ routes = [], ...given }, settings = {}) => {
  const pick = (isTuning) => Object.fromEntries(Object.entries(settings).filter(([key]) => key in TUNING === isTuning))
  const [parts, stack] = [new Parts(MODULES.map(withoutMesh)), new ClosingStack(given.log)]
  const check = (token) => parts.ports.login?.tokens.check(token)
  const init = {
    info: { name: 'node', version: 'test', url: '' },
    authenticator: new Authenticator({ sources: [{ check }], clock: given.clock }),
    config: configWith(pick(false)),
    ...given,
  }
  // A node gives its settings for access to the runtime, which these tests create without them.
  const current = effectivePolicy({ settings: policySettingsOf(init.config), unset: [] }, [])
  init.registry.cluster.policy = { current, certainty: 'sure', subscribe: () => () => undefined }
  const store = new MemoryStore()
  await store.open()
  const atStop = stack.push.bind(stack)
  const plugged = await parts.create({ store, mesh: { connectedPeers: () => [] }, ...init, atStop })
  const gateway = createGateway({
    ...init,
    ...plugged,
    modules: [...plugged.modules, { host: init, routes }],
    tuning: pick(true),
  })
  stack.push('API', () => gateway.stop())
  const { port } = await gateway.start({ host: '127.0.0.1', port: 0 })
  await parts.start(atStop, async () => undefined)
  let stopped: Promise<boolean> | undefined
  const stop = () => {
    stopped ??= stack.closeAll()
    return stopped
  }
  return { ...gateway, port, url: `http://127.0.0.1:${port}`, stop }
}

/** Returns the port of the DNS server from the log. */
export const dnsPortIn = (log) =>
  Number(log.lines.map(({ message }) => /^DNS server started: [\d.]+:(\d+)/.exec(message)?.[1]).find(Boolean))
