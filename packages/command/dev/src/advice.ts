/** Commands that `rollcall dev` suggests to its user. */
import { join } from 'node:path'
import { DEFAULT_REGISTRY } from '@rollcall/connection'
import { shellQuote } from '@rollcall/terminal'
import { SHOP_A2A } from './demo.ts'
import { DEMO_HANDLE, DEMO_SERVICE } from './demo-service.ts'
import { SECRET_FILE, TEAM } from './files.ts'
import type { ClusterOptions } from './options.ts'
import { REFUSED_TOOL } from './shop.ts'

/** Advice is then written for PowerShell. */
const IS_WINDOWS = process.platform === 'win32'

/** @param victimPid an instance of the demo service, which the user may kill. */
export const thingsToTry = (
  options: ClusterOptions,
  urls: readonly string[],
  victimPid: number | undefined,
): readonly string[] => {
  const { hasShop, agents, data } = options
  const registry = urls[0] === DEFAULT_REGISTRY ? '' : ` --registry ${urls[0]}`
  const lines: string[] = []
  const call = (what: string, words: string): number => lines.push(`${what}: npx rollcall call ${words}${registry}`)
  if (hasShop) {
    call('to call a tool', `${TEAM}/inventory list_products`)
    call('to be refused by a rule', `${TEAM}/inventory ${REFUSED_TOOL}`)
    call('to give an agent a task', `${SHOP_A2A} "I want my money back"`)
    lines.push(
      `to connect an editor: npx rollcall connect EDITOR --write ${urls.map((url) => `--registry ${url}`).join(' ')}`,
    )
    lines.push(`to see the calls in the dashboard: npx rollcall dashboard${registry}`)
  }
  const kill = `${IS_WINDOWS ? 'taskkill /F /PID' : 'kill -9'} ${victimPid}`
  if (options.instances > 0) lines.push(`to see the service ${DEMO_HANDLE}/${DEMO_SERVICE} lose an instance: ${kill}`)
  if (options.fast)
    lines.push("agents with Zynd's SDKs send a heartbeat every 30 s; start the cluster without --fast for them")
  const agent = hasShop ? 'helpdesk' : 'agent-1'
  if (agents > 0) lines.push(`to ban a server: npx rollcall ban ${agent} --data ${shellQuote(data)}`)
  if (options.start) call('to call a tool', 'NAME TOOL')
  else if (options.followed !== undefined)
    lines.push('to run local servers, call tools through a node and get the entries for the editor: add --start')
  return lines
}

/** Returns what goes before a command to give it the secret of the demo service. */
export const secretSetting = (data: string): string => {
  const secretFile = shellQuote(join(data, SECRET_FILE))
  return IS_WINDOWS ? `$env:ROLLCALL_SERVICE = Get-Content ${secretFile}; ` : `ROLLCALL_SERVICE=$(cat ${secretFile}) `
}
