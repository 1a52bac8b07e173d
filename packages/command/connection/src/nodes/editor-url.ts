/** People copy the URL from their editor's entry, and give it to the command. */

/** `/mcp` or `/mcp/TEAM/NAME`. Other paths can be right, because a reverse proxy may serve a node below one. */
const EDITOR_PATH = /\/mcp(?:\/[^/]+\/[^/]+)?$/

export const NOT_FOR_COMMANDS = 'looks like the address for editors; commands need the URL of the node, without /mcp'

export const isEditorUrl = (url: string): boolean => URL.canParse(url) && EDITOR_PATH.test(new URL(url).pathname)
