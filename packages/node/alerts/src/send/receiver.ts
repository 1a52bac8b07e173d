/** Receivers and their filters. */
import { foldText, isSelected } from '@rollcall/protocol'
import { FORMATS } from '../formats/formats.ts'
import { idOf } from '../ids.ts'
import type { ReceiverSettings } from '../init.ts'
import type { AlertEvent } from '../ledger/rows.ts'

export interface Receiver extends Pick<ReceiverSettings, 'name' | 'url' | 'format' | 'secret'> {
  /** Equal on all nodes that have this URL and format, whatever its name and filter there. */
  readonly id: string
  /** An event must pass one of them. */
  readonly filters: readonly Filter[]
}

/** A filter for the general type also gets these special cases of it. */
const STOOD_FOR: Readonly<Record<string, string>> = { 'watcher.down': 'entity.down', 'service.stopped': 'service.down' }

type Filter = Pick<ReceiverSettings, 'teams' | 'labels' | 'types'>

/** Joins the settings that have one URL and format, so that it gets each event once. */
export const receiversOf = (settings: readonly ReceiverSettings[]): Receiver[] => {
  const receivers = new Map<string, Receiver>()
  for (const { name, format, secret, ...one } of settings) {
    const configured = new URL(one.url)
    const { href: url } = FORMATS[format].endpointOf?.(configured) ?? configured
    const id = idOf('rcv', [format, url])
    const first = receivers.get(id) ?? { id, name, url, format, secret, filters: [] }
    receivers.set(id, { ...first, secret: first.secret || secret, filters: [...first.filters, one] })
  }
  return [...receivers.values()]
}

/** Returns true if the receiver wants events of this type about the subject that `about` describes. */
export const wants = ({ filters }: Receiver, type: string, about: AlertEvent): boolean =>
  filters.some(
    ({ teams, labels, types }) =>
      (types.length === 0 || types.includes(type) || types.includes(STOOD_FOR[type] ?? type)) &&
      (teams.length === 0 ||
        teams.some((team) => [about.team, about.handle, ...(about.otherTeams ?? [])].includes(foldText(team)))) &&
      labels.every((label) =>
        (about.labels ?? []).some(([key, value]) =>
          isSelected({ tags: [], labels: { [key]: value } }, { labels: [label] }),
        ),
      ),
  )
