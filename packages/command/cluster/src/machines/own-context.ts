/** The context that belongs to the folder of a cluster. */
import { basename } from 'node:path'
import { type Machine, readContexts, type SavedCluster, savedName, urlOf, writeContexts } from '@rollcall/connection'
import { type Terminal, UsageError } from '@rollcall/terminal'

/** The context has the name of the folder. @throws UsageError if another cluster has that name. */
export const contextNameFor = ({ environment }: Terminal, folder: string, machines: readonly Machine[]): string => {
  const contexts = readContexts(environment)
  const [own] = contexts.clusters.entries().find(([, one]) => one.folder === folder) ?? []
  const name = own ?? savedName(contexts, basename(folder))
  const taken = own === undefined ? contexts.clusters.get(name) : undefined
  if (taken === undefined || machines.some((machine) => taken.urls.includes(urlOf(machine)))) return name
  throw new UsageError(
    `the context ${name} leads to ${taken.urls.join(', ')}. Name the folder differently, or run \`rollcall context remove ${name}\`.`,
  )
}

export const saveContext = ({ environment }: Terminal, name: string, cluster: SavedCluster): void =>
  writeContexts(environment, {
    current: name,
    clusters: new Map([...readContexts(environment).clusters, [name, cluster]]),
  })

export const leaveContext = ({ environment }: Terminal, folder: string, gone: Machine): void => {
  const { current, clusters } = readContexts(environment)
  const without = (one: SavedCluster): SavedCluster =>
    one.folder === folder && one.urls.length > 1 ? { ...one, urls: one.urls.filter((url) => url !== urlOf(gone)) } : one
  writeContexts(environment, { current, clusters: new Map([...clusters].map(([name, one]) => [name, without(one)])) })
}
