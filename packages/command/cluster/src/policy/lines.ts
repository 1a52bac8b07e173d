/** Finds the line of a value in a TOML file. The parser tells none, so this looks for the shortest start of the file that has the value. */
import type { FileProblem } from '@rollcall/node/config'
import { parse, TomlError } from 'smol-toml'

type Path = FileProblem['path']

const childOf = (value: unknown, key: string | number): unknown => {
  if (typeof value !== 'object' || value === null) return undefined
  if (typeof key === 'number') return [value].flat()[key]
  return Object.entries(value).find(([name]) => name === key || name.toLowerCase() === key)?.[1]
}

/** Returns how much of the path the document has. */
const depthIn = (value: unknown, [key, ...rest]: Path): number => {
  const child = key === undefined ? undefined : childOf(value, key)
  return child === undefined ? 0 : 1 + depthIn(child, rest)
}

/** A value that begins within the first lines counts with all of its own. */
const documentUpTo = (lines: readonly string[], count: number): unknown => {
  for (let end = count; end < lines.length; end++) {
    if (end > count && !/[\]}]|"""|'''/.test(lines[end - 1] ?? '')) continue
    try {
      return parse(`${lines.slice(0, end).join('\n')}\n`)
    } catch (error) {
      if (!(error instanceof TomlError)) throw error
    }
  }
  return parse(lines.join('\n'))
}

/** For a value that is missing, it returns the line of its table. */
export const lineOf = (text: string, path: Path): number => {
  const lines = text.split(/\r?\n/)
  const depth = depthIn(documentUpTo(lines, lines.length), path)
  let [low, high] = [1, lines.length]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (depthIn(documentUpTo(lines, middle), path) >= depth) high = middle
    else low = middle + 1
  }
  return low
}
