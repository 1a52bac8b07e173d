import type { Part } from '@rollcall/module'
import { parseLabel } from '@rollcall/protocol'
import { alertRoutes } from './api/routes.ts'
import { formatFor } from './formats/formats.ts'
import type { AlertsHost, ReceiverSettings } from './init.ts'
import { post } from './send/post.ts'

export const createPart = async (host: AlertsHost): Promise<Part> => {
  const isEdge = host.config.node.mode === 'edge'
  const receivers = receiverSettings(host.config)
  if (isEdge && receivers.length > 0) host.log.info('alert receivers are not used: only full nodes send alerts')
  if (isEdge || receivers.length === 0) return { routes: alertRoutes(undefined, isEdge) }
  // A node without receivers does not load this code.
  const { AlertService } = await import('./alert-service.ts')
  const service = new AlertService({ ...host, receivers, post })
  await service.start()
  return {
    routes: alertRoutes(service, false),
    answer: (body, from) => service.answer(body, from),
    stop: () => service.stop(),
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
