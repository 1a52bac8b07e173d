import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from '@rollcall/known-editors'
import { type Environment, homeOf } from '@rollcall/terminal'

/** Returns what the description of an editor needs to find its files here. */
export const machineOf = (environment: Environment): Machine => {
  const { platform } = process
  const home = homeOf(environment)
  const config = environment.XDG_CONFIG_HOME || join(home, '.config')
  const roaming = platform === 'win32' ? environment.APPDATA || join(home, 'AppData', 'Roaming') : undefined
  const apps = roaming ?? (platform === 'darwin' ? join(home, 'Library', 'Application Support') : config)
  return { environment, home, config, roaming, apps, workingFolder: () => process.cwd(), exists: existsSync, join }
}
