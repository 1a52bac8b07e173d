import type { Environment } from '../home.ts'
import { COLOR_START } from './safe-text.ts'

/** Terminal colors. Returns plain text if the stream is not a terminal or NO_COLOR is set (no-color.org). */
export interface Style {
  readonly bold: (text: string) => string
  readonly dim: (text: string) => string
  readonly green: (text: string) => string
  readonly yellow: (text: string) => string
  readonly red: (text: string) => string
}

export const styleFor = (stream: { readonly isTTY?: boolean }, environment: Environment): Style => {
  const isColored = stream.isTTY === true && (environment.NO_COLOR ?? '') === '' && environment.TERM !== 'dumb'
  const paint =
    (code: number) =>
    (text: string): string =>
      isColored ? `${COLOR_START}${code}m${text}${COLOR_START}0m` : text
  return { bold: paint(1), dim: paint(2), green: paint(32), yellow: paint(33), red: paint(31) }
}

/** Colors a status: green if healthy, yellow if degraded, else red. */
export const statusStyle = (style: Style, status: string): string => {
  if (status === 'running' || status === 'alive') return style.green(status)
  return status === 'not running' || status === 'suspect' ? style.yellow(status) : style.red(status)
}
