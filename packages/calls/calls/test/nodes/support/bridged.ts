import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { ROLLCALL } from '../../../../../../test/e2e/support/node-process.ts'

/** The official client with the server of an editor's entry. `use` and `call` return the first text of a result. */
export const startEntry = async (t, { command, args, env }, mode = 'legacy') => {
  const client = new Client({ name: 'editor', version: '1' }, { versionNegotiation: { mode } })
  t.after(() => client.close())
  await client.connect(new StdioClientTransport({ command, args, env, stderr: 'ignore' }))
  const use = async (name, values = {}, options = undefined) =>
    (await client.callTool({ name, arguments: values }, options)).content[0].text
  return { client, use, call: (id, values) => use('call_tool', { id, arguments: values }) }
}

export const bridgeProgram = (words, env) => ({ command: process.execPath, args: [ROLLCALL, 'mcp', ...words], env })

export const bridged = (t, words, { env, mode }) => startEntry(t, bridgeProgram(words, env), mode)
