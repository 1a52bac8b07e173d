import type { Entity, ServiceDetail } from '@rollcall/client'
import type { Command } from 'commander'
import { fullNameOf, healthOf, rivalLine, SERVICE_ARGUMENT, stateOf } from '../output/service.ts'
import { facts, table } from '../output/table.ts'
import { span } from '../output/time.ts'
import type { Context } from '../program/context.ts'
import { EXIT } from '../program/failure.ts'
import { collect, count } from '../program/options.ts'
import { printAnswer, type WatchOptions, withWatchOption } from '../remote/answer.ts'

interface Options extends WatchOptions {
  readonly version?: string
  readonly label?: readonly string[]
  readonly offset?: number
}

const PAGE = 1_000

/** `rollcall service info`: shows a service and its instances. */
export const serviceInfo = (command: Command) => {
  withWatchOption(
    command
      .description('show a service and its instances')
      .argument('<service>', SERVICE_ARGUMENT)
      .option('--version <text>', 'only instances of this version')
      .option('--label <key:value>', 'only instances with this label; repeatable', collect)
      .option('--offset <n>', `instances to skip, for a service with more than ${PAGE}`, count),
  )
  return showService
}

/** Returns the exit code. */
export const showService = (context: Context, name: string, options: Options): Promise<number> => {
  const client = context.client()
  return printAnswer(context, options, async (signal) => {
    const service = await client.service(name, { ...options, labels: options.label ?? [], limit: PAGE }, { signal })
    const { instances, instances_total: total } = service
    const rows = instances.map(rowOf)
    return {
      exit: EXIT.ok,
      json: service,
      quiet: [service.status],
      human: [
        ...serviceFacts(service),
        ...(rows.length === 0 ? [] : ['', ...table(['INSTANCE', 'STATUS', 'URL', 'VERSION', 'LABELS'], rows)]),
      ],
      notes: instances.length < total ? [`${instances.length} of ${total} instances; --offset shows others`] : [],
    }
  })
}

const serviceFacts = (service: ServiceDetail): readonly string[] =>
  facts([
    ['service', fullNameOf(service)],
    ['id', service.service_id],
    ['owner', service.developer_id],
    ['status', `${service.status}, ${healthOf(service)}`],
    ['versions', service.versions.join(', ')],
    ['expiry', `inactive instances disappear after ${span(service.expire_seconds)}`],
    [
      'earlier secrets',
      service.keys.flatMap(({ until }) => (until === undefined ? [] : `valid until ${until}`)).join(', '),
    ],
    ['name', rivalLine(service)],
  ])

const rowOf = (instance: Entity): readonly string[] => [
  instance.entity_id,
  stateOf(instance),
  instance.entity_url ?? '',
  instance.version ?? '',
  Object.entries(instance.labels ?? {})
    .map(([key, value]) => `${key}:${value}`)
    .join(', '),
]
