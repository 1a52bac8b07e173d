/** Servers that claim a name in the MCP registry. */

const LEDGER = 'com.acme/ledger'

export const server = (path, more = {}) => ({
  server_json: {
    name: LEDGER,
    version: '1.0.0',
    remotes: [{ type: 'streamable-http', url: `http://mcp.invalid/${path}` }],
    ...more,
  },
})

/** Returns whose URL editors get. */
export const reached = async ({ url }, name = LEDGER) => {
  const body = await (await fetch(`${url}/v0.1/servers/${encodeURIComponent(name)}/versions/latest`)).json()
  return body.server?.remotes[0].url.split('/').at(-1)
}
