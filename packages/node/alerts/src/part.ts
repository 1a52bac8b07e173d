import type { Part } from '@rollcall/module'
import { parseLabel } from '@rollcall/protocol'
import type { AlertService } from './alert-service.ts'
import { alertRoutes } from './api/routes.ts'
import { formatFor } from './formats/formats.ts'
import type { AlertsHost, ReceiverSettings } from './init.ts'
import { post } from './send/post.ts'
import type { ALERT_SETTINGS } from './settings.ts'

export const createPart = async (host: AlertsHost): Promise<Part<typeof ALERT_SETTINGS>> => {
  const isEdge = host.config.node.mode === 'edge'
  let service: AlertService | undefined
  const reconfigure = async (config: AlertsHost['config']): Promise<void> => {
    const receivers = receiverSettings(config)
    if (service !== undefined) return service.setReceivers(receivers)
    if (receivers.length === 0) return
    if (isEdge) return host.log.info('alert receivers are not used: only full nodes send alerts')
    // A node that has never had receivers does not load this code.
    const { AlertService } = await import('./alert-service.ts')
    const created = new AlertService({ ...host, receivers, post })
    await created.start()
    service = created
  }
  await reconfigure(host.config)
  return {
    routes: alertRoutes(() => (service?.hasReceivers ? service : undefined), isEdge),
    answer: (body, from) => service?.answer(body, from),
    reconfigure,
    stop: () => service?.stop(),
  }
}

export const receiverSettings = ({ alerts }: AlertsHost['config']): ReceiverSettings[] => {
  const first = { name: 'default', url: alerts.webhookUrl, format: alerts.webhookFormat, secret: alerts.webhookSecret }
  const others = alerts.receivers.map((one, at) => ({ ...one, name: one.name || `receiver-${at + 1}` }))
  return [...(first.url === '' ? [] : [{ ...first, teams: [], labels: [], types: [] }]), ...others].map((one) => ({
    ...one,
    format: one.format === 'auto' ? formatFor(new URL(one.url)) : one.format,
    labels: one.labels.map((text) => parseLabel(text)).flatMap((label) => (label.ok ? [label.value] : [])),
  }))
}
