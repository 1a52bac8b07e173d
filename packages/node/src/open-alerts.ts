/** Starts the alerts of a node. One without receivers does not load their package. */
import type { AlertService, AlertsInit, ReceiverSettings } from '@rollcall/alerts'
import type { AlertFormat } from '@rollcall/core'
import { parseLabel } from '@rollcall/protocol'
import type { Runtime } from '@rollcall/runtime'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/index.ts'

type Ports = Pick<AlertsInit, 'mesh' | 'store' | 'clock' | 'random' | 'log' | 'metrics'>

export const openAlerts = async (
  config: Config,
  { runtime, stack, ...ports }: Ports & { readonly runtime: Runtime; readonly stack: ClosingStack },
): Promise<AlertService | undefined> => {
  const { node, alerts } = config
  const receivers = receiverSettings(config)
  if (receivers.length === 0) return undefined
  if (node.mode === 'edge') return void ports.log.info('alert receivers are not used: only full nodes send alerts')
  const { AlertService, post } = await import('@rollcall/alerts')
  const times = { downAfterMs: 1_000 * alerts.downAfterSeconds, upAfterMs: 1_000 * alerts.upAfterSeconds }
  const service = new AlertService({
    ...ports,
    ...runtime.inside,
    settings: { nodeName: node.name, receivers, ...times },
    registry: runtime.registry,
    post,
  })
  stack.push('alerts', () => service.stop())
  await service.start()
  return service
}

export const receiverSettings = ({ alerts }: Config): ReceiverSettings[] => {
  const first = { name: 'default', url: alerts.webhookUrl, format: alerts.webhookFormat, secret: alerts.webhookSecret }
  const others = alerts.receivers.map((one, at) => ({ ...one, name: one.name || `receiver-${at + 1}` }))
  return [...(first.url === '' ? [] : [{ ...first, teams: [], labels: [], types: [] }]), ...others].map((one) => ({
    ...one,
    format: one.format === 'auto' ? formatOf(new URL(one.url)) : one.format,
    labels: one.labels.map((text) => parseLabel(text)).flatMap((label) => (label.ok ? [label.value] : [])),
  }))
}

const formatOf = ({ hostname, pathname }: URL): AlertFormat => {
  if (hostname === 'hooks.slack.com') return 'slack'
  return pathname.endsWith('/api/v2/alerts') ? 'alertmanager' : 'webhook'
}
