/** Plays a watcher in a `World`. */
import { ID_LABEL, WATCHER_CATEGORY, watcherProofJson } from '@rollcall/protocol'

export const watcherIn = async (world, name, node = world.node(0)) => {
  const self = await world.agent(`watcher ${name}`, node, () => ({ category: WATCHER_CATEGORY, observed_by: name }))
  const running = new Set()
  const watcher = {
    self,
    /** Lists a healthy container. */
    list: async (service, container, port, more = {}) => {
      const entry = await world.agent(service, node, ({ signer }) => ({
        entity_url: `http://127.0.0.1:${port}`,
        labels: { [ID_LABEL]: container },
        observed_by: name,
        watcher_proof: watcherProofJson(self.signer, signer.publicKey),
        ...more,
      }))
      running.add(entry)
      return entry
    },
    /** The goodbye comes first, as from the real one. */
    fail: async (entry, verdict) => {
      running.delete(entry)
      await world.goodbye(entry, 'check_failed')
      await world.cluster.pass(200)
      await node.update(entry, { verdict })
    },
    stop: async (entry) => {
      running.delete(entry)
      await world.goodbye(entry)
    },
    recover: async (entry, fields = {}) => {
      await world.cluster.pass(1)
      await node.update(entry, { verdict: null, ...fields })
      await world.connect(entry, node)
      running.add(entry)
    },
    kill: () => {
      for (const agent of [self, ...running]) world.kill(agent)
    },
    restart: async () => {
      for (const agent of [self, ...running]) await world.connect(agent, node)
    },
  }
  return watcher
}
