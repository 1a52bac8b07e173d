/** What the tests of the recipes in docs/login.md share. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Desk } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import type { NodeProcess } from './node-process.ts'

/** Returns a code block in this language from a section of the page. */
export const recipe = (heading: string, language: string, index = 0): string => {
  const sections = readFileSync(join(repoRoot, 'docs/login.md'), 'utf8').split(/^## /m)
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const blocks = [...section.matchAll(new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\`$`, 'gm'))]
  return blocks[index]?.[1] ?? assert.fail(`the section ${heading} has no such block of ${language}`)
}

/** Runs a command at a node, and returns its output. It must succeed. */
export const outputOf = async (
  desk: Desk,
  node: NodeProcess,
  args: readonly string[],
  token?: string,
): Promise<string> => {
  const environment = { ROLLCALL_REGISTRY_URL: node.url, ...(token && { ROLLCALL_TOKEN: token }) }
  const { code, stdout, stderr } = await desk.call(args, environment)
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`)
  return stdout.trim()
}

/** Creates the managed team `payments` and its service `checkout`. Returns the secret of the service. */
export const createCheckout = async (desk: Desk, node: NodeProcess): Promise<string> => {
  await outputOf(desk, node, ['team', 'create', 'payments', '--data', node.dataDir])
  const token = await outputOf(desk, node, ['team', 'token', 'payments', '--data', node.dataDir, '-q'])
  return outputOf(desk, node, ['service', 'create', 'checkout', '-q'], token)
}
