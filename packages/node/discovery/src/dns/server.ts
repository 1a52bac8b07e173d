import type { Clock, Log, MetricsWith, Random } from '@rollcall/core'
import type { Failure } from '@rollcall/protocol'
import type { InstanceIndex } from '../instances/instance-index.ts'
import type { METRICS } from '../metrics.ts'
import type { Respond } from './listener.ts'
import { type Reply, readQuery, writeResponse } from './message.ts'
import { listenTcp } from './tcp.ts'
import { listenUdp } from './udp.ts'
import { type DnsRegistry, Zone } from './zone.ts'

export interface DnsInit {
  readonly host: string
  /** 0 selects a free port. */
  readonly port: number
  /** Name of the zone, such as `rollcall.internal`. */
  readonly domain: string
  readonly registry: DnsRegistry
  /** Returns why an address may not ask. Default: all may ask. */
  readonly denialOf?: (address: string) => Failure | undefined
  readonly instances: InstanceIndex
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: MetricsWith<typeof METRICS>
}

export interface DnsServer {
  /** Port of both UDP and TCP. */
  readonly port: number
  stop(): Promise<void>
}

/** Starts a DNS server on one port over UDP and TCP. Rejects if either is unavailable. */
export const startDns = async (init: DnsInit): Promise<DnsServer> => {
  const { instances } = init
  const respond = responder(new Zone(init), init)
  const parts: { stop(): void | Promise<void> }[] = [instances]
  const stop = async (): Promise<void> => {
    for (const part of parts) await part.stop()
  }
  try {
    await instances.load()
    const tcp = await listenTcp({ ...init, respond })
    parts.push(tcp)
    parts.push(await listenUdp({ ...init, host: tcp.host, port: tcp.port, respond }))
    return { port: tcp.port, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Returns a function that never throws, because one packet could otherwise end the process. */
const responder =
  (zone: Zone, { log, metrics, denialOf }: DnsInit): Respond =>
  (packet, address, bytesMax) => {
    const query = readQuery(packet)
    if (query === undefined) return undefined
    const { question } = query
    const write = (reply: Reply): Buffer => {
      const response = writeResponse(query, reply, bytesMax(query))
      metrics.count('dns_responses_total', { code: reply.code })
      return response
    }
    try {
      const denial = denialOf?.(address)
      if (denial !== undefined) return write({ code: denial.code === 'node_not_ready' ? 'SERVFAIL' : 'REFUSED' })
      return write(typeof question === 'string' ? { code: question } : zone.answer(question, bytesMax(query)))
    } catch (error) {
      log.error('failed to answer a DNS query; returning SERVFAIL', { error })
      return write({ code: 'SERVFAIL' })
    }
  }
