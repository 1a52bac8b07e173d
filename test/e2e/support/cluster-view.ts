/** Reads the state of a node and its view of the cluster. */
import assert from 'node:assert/strict'
import { call } from './zynd-agent.ts'

export interface NodeLine {
  readonly node_id: string
  readonly self: boolean
  readonly state: 'alive' | 'suspect' | 'dead'
  readonly ready: boolean
  readonly connected: boolean
  readonly digest: string
  readonly entities: {
    readonly active: number
    readonly inactive: number
    readonly tombstones: number
  }
}

/** Returns all nodes as listed by the node at `url`. */
export const nodesOf = async (url: string): Promise<readonly NodeLine[]> => {
  const { status, body } = await call(`${url}/v1/cluster`)
  assert.equal(status, 200, JSON.stringify(body))
  return Array.isArray(body.nodes) ? body.nodes : []
}

export const selfOf = async (url: string): Promise<NodeLine> =>
  (await nodesOf(url)).find((node) => node.self) ?? assert.fail(`${url} does not list itself`)

/** Returns the state of node `nodeId` according to the node at `url`. */
export const stateOf = async (url: string, nodeId: string): Promise<NodeLine['state'] | undefined> =>
  (await nodesOf(url)).find((node) => node.node_id === nodeId)?.state

/** Compares the digests of these nodes (S1a). */
export const areEqual = async (urls: readonly string[]): Promise<boolean> => {
  const digests = await Promise.all(urls.map(async (url) => (await selfOf(url)).digest))
  return new Set(digests).size === 1
}

/** True if the node at `url` knows `size` nodes, which all agree and have not changed since their latest status. */
export const hasConverged = async (url: string, size: number): Promise<boolean> => {
  const { body } = await call(`${url}/v1/cluster`)
  const nodes = await nodesOf(url)
  return body.converged === true && nodes.length === size && new Set(nodes.map(({ digest }) => digest)).size === 1
}
