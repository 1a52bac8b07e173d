/** `machines.json` in the folder of `cluster init`. The folders of the machines follow from it, except for their private keys, which only the machines keep. */
import { join, relative } from 'node:path'
import { writeUserFile } from '@rollcall/identity/node'
import { formatHostPort, isJsonObject, type Json, type NodeId, parseNodeId } from '@rollcall/protocol'
import { readJsonFile, UsageError } from '@rollcall/terminal'

export const MACHINES_FILE = 'machines.json'
export const ADMIN_TOKEN_FILE = 'admin.token'
export const MESH_PORT = 9001
export const CA_FILE = 'ca.pem'

export interface Place {
  /** Of the node, and of its folder. */
  readonly name: string
  readonly host: string
  /** Of HTTPS. */
  readonly port: number
}

export interface Machine extends Place {
  readonly nodeId: NodeId
  readonly invitation: string
}

export interface Machines {
  /** Undefined if each machine builds it. */
  readonly image: string | undefined
  /** `own`, `files`, or the URL of an ACME directory. */
  readonly tls: string
  /** The node that begins with the backup in its folder. */
  readonly restores: NodeId | undefined
  readonly machines: readonly Machine[]
}

const FORMAT = 1

export const urlOf = (place: Place): string => new URL(`https://${formatHostPort(place)}`).origin

/** Returns a path as the user would type it here. */
export const shortPath = (path: string): string => {
  const short = relative('', path) || '.'
  return short.startsWith('..') ? path : short
}

/** Returns undefined if `cluster init` has not made this folder. @throws UsageError if the file is damaged. */
export const readMachines = (folder: string): Machines | undefined => {
  const path = join(folder, MACHINES_FILE)
  const file = readJsonFile(path, 'restore it from a copy')
  if (file === undefined) return undefined
  const damaged = (problem: string): never => {
    throw new UsageError(`cannot use ${path}: ${problem}; restore it from a copy.`)
  }
  const { format, image, tls, restores, machines } = file
  if (format !== FORMAT) return damaged(`expected format ${FORMAT}, so a newer version may have written it`)
  if (!Array.isArray(machines) || typeof tls !== 'string') return damaged('it lacks machines or tls')
  const machineOf = (entry: Json, at: number): Machine => {
    const { name, host, port, node_id: id, invitation } = isJsonObject(entry) ? entry : {}
    const nodeId = parseNodeId(String(id))
    // The name is a folder that commands delete.
    const isName = typeof name === 'string' && /^\w[\w.-]*$/.test(name)
    if (isName && nodeId && typeof host === 'string' && typeof port === 'number' && typeof invitation === 'string')
      return { name, host, port, nodeId, invitation }
    return damaged(`its machine number ${at + 1} is incomplete`)
  }
  return { image: image?.toString(), tls, restores: parseNodeId(String(restores)), machines: machines.map(machineOf) }
}

export const saveMachines = (folder: string, { machines, ...rest }: Machines): void => {
  const entries = machines.map(({ nodeId, invitation, ...place }) => ({ ...place, node_id: nodeId, invitation }))
  const text = JSON.stringify({ format: FORMAT, ...rest, machines: entries }, undefined, 2)
  writeUserFile(join(folder, MACHINES_FILE), `${text}\n`, { isSecret: true })
}
