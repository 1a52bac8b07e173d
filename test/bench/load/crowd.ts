/** Runs the instances of many services with the client library, each on a socket of its own or many on one. */
import { setTimeout as pause } from 'node:timers/promises'
import { DeveloperClient, HeartbeatSession, RollcallClient } from '@rollcall/client'
import { instanceKey, nodeWebSocket } from '@rollcall/client/node'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import type { Signer } from '@rollcall/protocol'
import { inParallel } from '../../e2e/support/many-agents.ts'

export type CrowdCommand =
  | { readonly type: 'register'; readonly url: string; readonly services: number; readonly instancesEach: number }
  /** Spreads the connections over `overMs`, and then ends the earlier ones. */
  | { readonly type: 'connect'; readonly urls: readonly string[]; readonly perSocket: number; readonly overMs: number }

const signers: Signer[] = []

const register = async (url: string, services: number, instancesEach: number): Promise<void> => {
  const owner = new DeveloperClient({ registries: [url], signer: nativeSigner(generateSeed()) })
  const names = Array.from({ length: services }, (_, number) => `service-${number}`)
  await inParallel(names, 16, async (service) => {
    const { secret } = await owner.createService(service)
    for (let number = 0; number < instancesEach; number++) {
      const { signer, name, serviceProof } = instanceKey(secret)
      const client = new RollcallClient({ registries: [url], signer })
      await client.register({ name, entity_url: `http://127.0.0.1:${10_000 + number}` }, { serviceProof })
      signers.push(signer)
    }
  })
}

/** A new session takes its entities over from the earlier one, which then ends by itself (L8c). */
const connect = async (registries: readonly string[], perSocket: number, overMs: number): Promise<void> => {
  const startedMs = performance.now()
  for (let at = 0; at < signers.length; at += perSocket) {
    const earlyMs = startedMs + (overMs * at) / signers.length - performance.now()
    if (earlyMs > 0) await pause(earlyMs)
    const entities = signers.slice(at, at + perSocket).map((signer) => ({ signer }))
    new HeartbeatSession({ registries, entities, WebSocket: nodeWebSocket }).start()
  }
}

process.on('message', (command: CrowdCommand) => {
  const work =
    command.type === 'register'
      ? register(command.url, command.services, command.instancesEach)
      : connect(command.urls, command.perSocket, command.overMs)
  work.then(
    () => process.send?.({ answer: {} }),
    (error: unknown) => process.send?.({ error: String(error) }),
  )
})
