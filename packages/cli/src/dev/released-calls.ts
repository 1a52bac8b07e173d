/** Commands of the demo that were released without a token, when its shop belonged to no team. Scripts with them still work. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { ServiceDetail } from '@rollcall/client'
import { isLoopback } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'
import { DEFAULT_DATA, SECRET_FILE, TEAM, tokenFileOf } from './files.ts'

export const SHOP_LABEL = 'rollcall-demo'
/** The tool of `inventory` that a rule refuses. */
export const REFUSED_TOOL = 'set_price'

const mayBeDemo = (context: Context): boolean =>
  !context.hasTokenOrLogin &&
  context.registries.urls.every((url) => isLoopback(new URL(url).hostname.replace(/^\[|\]$/g, '')))

/**
 * `rollcall call inventory check_stock` goes straight to the server. With a token, or with the team in the name, a call goes through the
 * node like any other. @param name of the service, as the user has written it.
 */
export const isReleasedCall = (
  context: Context,
  service: ServiceDetail | undefined,
  name: string,
  tool: string | undefined,
): boolean =>
  service?.instances.some(({ labels }) => labels?.[SHOP_LABEL] !== undefined) === true &&
  !name.toLowerCase().startsWith(`${TEAM}/`) &&
  tool !== REFUSED_TOOL &&
  mayBeDemo(context)

/** The file that names the data folder of the running demo which has this secret. */
const pointerOf = (secret: string): string =>
  join(tmpdir(), `rollcall-dev-${createHash('sha256').update(secret).digest('hex')}`)

/** The pointer only saves an option, so a temporary folder that is closed to us must stop nothing. */
const ifPossible = <T>(work: () => T): T | undefined => {
  try {
    return work()
  } catch {
    return undefined
  }
}

/** Lets `withDemoToken` find the folder until this process ends. */
export const pointToDemo = (secret: string, dataDir: string): void => {
  ifPossible(() => writeFileSync(pointerOf(secret), resolve(dataDir), { flag: 'wx', mode: 0o600 }))
  process.once('exit', () => ifPossible(() => rmSync(pointerOf(secret))))
}

/** `ROLLCALL_SERVICE=$(cat DATA/checkout.secret) rollcall run` gets the token that lies beside that secret. */
export const withDemoToken = (context: Context): Context => {
  const secret = context.environment.ROLLCALL_SERVICE?.trim()
  if (!secret) return context
  const dataDir = ifPossible(() => readFileSync(pointerOf(secret), 'utf8')) ?? DEFAULT_DATA
  const [file, tokenFile] = [join(dataDir, SECRET_FILE), tokenFileOf(dataDir, 'checkout')]
  const isDemo = existsSync(tokenFile) && existsSync(file) && readFileSync(file, 'utf8').trim() === secret
  return isDemo && mayBeDemo(context) ? context.with({ tokenFile }) : context
}
