/**
 * Finds circles of imports between the folders of one package. The nodes of the graph are the folders directly below `src`, and
 * each file beside them. Imports of types and dynamic imports count, because a reader must follow them too.
 */

import { posix } from 'node:path'
import type { RepoFile } from '../../scripts/repo.ts'
import { specifiersOf } from './architecture.ts'
import { isCode } from './finding.ts'

/** One import, with the nodes that it joins. A node is a path such as `packages/node/http/src/server/`. */
type Arrow = { from: string; to: string; importer: string; imported: string }

/** The arrows that leave each node. */
type Graph = ReadonlyMap<string, readonly Arrow[]>

const SOURCE = /^packages\/[^/]+\/[^/]+\/src\//

const nodeOf = (path: string): string | undefined => new RegExp(`${SOURCE.source}[^/]+/?`).exec(path)?.[0]

const isFolder = (node: string): boolean => node.endsWith('/')

const short = (path: string): string => path.replace(SOURCE, '')

function arrowsOf({ path, text }: RepoFile): Arrow[] {
  const from = nodeOf(path)
  if (from === undefined || !isCode(path)) return []
  return specifiersOf(text)
    .filter((specifier) => specifier.startsWith('.'))
    .flatMap((specifier) => {
      const imported = posix.join(posix.dirname(path), specifier)
      const to = nodeOf(imported)
      return to === undefined || to === from ? [] : [{ from, to, importer: path, imported }]
    })
}

/** Returns the shortest way from `start` to each node that it reaches. */
function waysFrom(graph: Graph, start: string): Map<string, Arrow[]> {
  const ways = new Map<string, Arrow[]>([[start, []]])
  // The loop also visits the entries that it adds, so this is a breadth-first search.
  for (const [node, way] of ways)
    for (const arrow of graph.get(node) ?? []) if (!ways.has(arrow.to)) ways.set(arrow.to, [...way, arrow])
  return ways
}

function describe(start: string, circle: readonly Arrow[]): string {
  const nodes = [start, ...circle.map(({ to }) => short(to))].join(' → ')
  const imports = circle.map(({ importer, imported }) => `  ${short(importer)} imports ${short(imported)}`)
  return [`circle of imports: ${nodes}`, ...imports].join('\n')
}

/** Describes the shortest circle of each group of folders that all reach each other. */
export function checkCircles(files: readonly RepoFile[]): string[] {
  const graph = Map.groupBy(files.flatMap(arrowsOf), ({ from }) => from)
  const folders = [...graph.keys()].filter(isFolder).sort()
  const ways = new Map(folders.map((folder) => [folder, waysFrom(graph, folder)]))
  const circles = folders.flatMap((start) =>
    folders.flatMap((other) => {
      const there = ways.get(start)?.get(other)
      const back = ways.get(other)?.get(start)
      return start < other && there && back ? [{ start, arrows: [...there, ...back] }] : []
    }),
  )
  const shortestFirst = circles.toSorted((a, b) => a.arrows.length - b.arrows.length)
  const groupOf = (folder: string): string | undefined =>
    folders.find((other) => ways.get(folder)?.has(other) && ways.get(other)?.has(folder))
  return [...Map.groupBy(shortestFirst, ({ start }) => groupOf(start)).values()]
    .flatMap((group) => group.slice(0, 1))
    .map(({ start, arrows }) => describe(start, arrows))
}
