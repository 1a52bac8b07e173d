/** Opens a page in the browser of the user. */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Environment, Terminal } from '@rollcall/terminal'

export type BrowserCommand = readonly [program: string, ...args: string[]]

/** Returns undefined where the user would see no browser. Editors set BROWSER in their remote terminals, so it comes first. */
export const browserCommand = (environment: Environment): BrowserCommand | undefined => {
  const { BROWSER, SSH_CONNECTION, SSH_TTY, DISPLAY, WAYLAND_DISPLAY, PATH = '' } = environment
  if (BROWSER) return [BROWSER]
  if (SSH_CONNECTION || SSH_TTY) return undefined
  if (process.platform === 'darwin') return ['open']
  // `start` needs a shell, which would split the URL at each &.
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler']
  const isInstalled = PATH.split(delimiter).some((folder) => existsSync(join(folder, 'xdg-open')))
  return (DISPLAY || WAYLAND_DISPLAY) && isInstalled ? ['xdg-open'] : undefined
}

/** Does not wait: the program may be the browser itself, which must outlive this command and its Ctrl-C. */
export const openPage = (
  terminal: Terminal,
  [program, ...args]: BrowserCommand,
  url: string,
  otherwise = ', or pass --device',
): void => {
  const warn = (reason: string): void =>
    terminal.warn(`cannot open a browser (${reason}); open the URL yourself${otherwise}`)
  spawn(program, [...args, url], { env: terminal.environment, stdio: 'ignore', detached: true })
    .on('error', (error) => warn(error.message))
    .on('exit', (code) => code && warn(`${program} exited with ${code}`))
    .unref()
}
