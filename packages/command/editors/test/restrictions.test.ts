/** What an editor forbids must stay forbidden when its servers are imported. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { atDesk } from '../../cli/test/command.ts'
import { Reading } from '../src/import/found.ts'
import { readSource } from '../src/import/read-source.ts'
import { VariableNames } from '../src/import/variable-names.ts'

const TOOLS = ['list', 'send', 'send.all']
const server = { command: 'node', args: ['server.js'] }

/** The first file is imported. */
const withDraft = (files, work) =>
  atDesk(async (desk) => {
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(desk.path(path)), { recursive: true })
      writeFileSync(desk.path(path), typeof content === 'string' ? content : JSON.stringify(content))
    }
    const [draft] = await readSource(
      new Reading(desk.path(Object.keys(files)[0]), desk.environment, new VariableNames('', {})),
    )
    work(draft, desk)
  })

const claude = (settings, path = 'shop/.claude/settings.json') => ({
  'shop/.mcp.copy.json': { mcpServers: { 'my mail': server } },
  [path]: settings,
})
const denying = (...deny) => ({ permissions: { deny } })
const hooking = (matcher) => claude({ hooks: { PreToolUse: [{ matcher }] } })
const gemini = (settings, policy = '') => ({
  'shop/.gemini/settings.copy.json': { mcpServers: { mail: server } },
  'shop/.gemini/settings.json': settings,
  '.gemini/policies/own.toml': policy,
})
const opencode = (settings) => ({
  'opencode.json': { mcp: { mail: { type: 'local', command: ['node'] } }, ...settings },
})
const zed = (agent) => ({ '.zed/settings.json': { context_servers: { mail: server }, agent } })
const entry = (members) => ({ '.cursor/mcp.json': { mcpServers: { mail: { ...server, ...members } } } })

/** The tools that are left, or why none is offered. */
const CASES = {
  'Claude Code, a tool': [
    claude(denying('mcp__my_mail__send', 'mcp__other__list', 'Bash(rm:*)', 'Read')),
    ['list', 'send.all'],
  ],
  'Claude Code, a name that it has made plain': [
    claude(denying('mcp__my_mail__send_all'), '.claude/settings.json'),
    ['list', 'send'],
  ],
  'Claude Code, a pattern': [claude(denying('mcp__*__send*'), 'shop/.claude/settings.local.json'), ['list']],
  'Claude Code, the server': [claude(denying('mcp__my_mail')), /forbids all/],
  'Claude Code, another server': [claude(denying('mcp__my_mail2', 'mcp__my')), TOOLS],
  'Claude Code, arguments': [claude(denying('mcp__my_mail__send(to:*)')), /cannot apply mcp__my_mail__send\(to/],
  'Claude Code, broken settings': [claude('{"permissions": '), /permissions cannot be read/],
  'Claude Code, a hook for some tools': [hooking('Bash|mcp__(my_mail|crm)__(send|delete)$'), ['list', 'send.all']],
  'Claude Code, a hook for any server': [hooking('.*__list'), ['send', 'send.all']],
  'Claude Code, a hook that is no pattern': [hooking('mcp__(send'), /cannot apply the hook/],
  'Claude Code, a copy without the dot': [
    { 'mcp.copy.json': { mcpServers: { mail: server } }, '.claude/settings.json': denying('mcp__mail__send*') },
    ['list'],
  ],
  'Gemini CLI, a hook': [gemini({ hooks: { BeforeTool: [{ matcher: 'mcp_mail_send' }] } }), ['list']],
  'Gemini CLI, policies that are no folder': [
    { '.gemini/settings.json': { mcpServers: { server } }, '.gemini/policies': 'x' },
    /cannot be read/,
  ],
  'an agent of Kiro': [
    { '.kiro/agents/a.json': { mcpServers: { mail: server }, tools: ['read', '@mail/list'] } },
    ['list'],
  ],
  'Zed, all but one': [
    zed({ tool_permissions: { default: 'deny', tools: { 'mcp:mail:list': { default: 'allow' } } } }),
    ['list'],
  ],
  'a list that only the original has': [
    {
      '.cursor/mcp.copy.json': { mcpServers: { mail: server } },
      ...entry({ disabled: true, disabledTools: ['send*'] }),
    },
    ['list'],
  ],
  'Claude Code, hooks for others': [hooking('Edit|mcp__other__.*|mcp__.*'), TOOLS],
  'Gemini CLI, excluded tools': [
    gemini({ tools: { exclude: ['list', 'mcp_mail_send', 'run_shell_command(rm)'] } }),
    ['send.all'],
  ],
  'Gemini CLI, a policy': [
    gemini({}, '[[rule]]\nmcpName="mail"\ntoolName=["send"]\ndecision="deny"'),
    ['list', 'send.all'],
  ],
  'Gemini CLI, a policy for others': [
    gemini({}, '[[rule]]\ntoolName="run_shell_command"\nargsPattern="rm"\ndecision="deny"'),
    TOOLS,
  ],
  'Gemini CLI, arguments': [gemini({}, '[[rule]]\nmcpName="*"\nargsPattern="x"\ndecision="deny"'), /cannot apply/],
  'OpenCode, the last rule counts': [opencode({ permission: { '*': 'deny', 'mail_l*': 'allow' } }), ['list']],
  'OpenCode, tools and agents': [
    opencode({
      tools: { mail_send: false },
      agent: { plan: { tools: { '*': false } }, build: { permission: { mail_list: 'deny' } } },
    }),
    ['send.all'],
  ],
  Zed: [
    zed({
      tool_permissions: { tools: { 'mcp:mail:send': { default: 'deny' } } },
      profiles: { ask: { context_servers: { mail: { tools: { list: false } } } } },
    }),
    ['send.all'],
  ],
  Cursor: [{ ...entry({}), '.cursor/cli.json': denying('Mcp(mail:send*)') }, ['list']],
  'an entry with two lists': [entry({ excludeTools: ['list'], disabledTools: ['send'] }), ['send.all']],
  'an entry with the tools to show': [entry({ tools: ['list'], autoApprove: ['send'], timeout: 5 }), ['list']],
  'an entry whose list is a text': [entry({ disabledTools: 'send' }), /cannot apply disabledTools/],
  'an entry with a mistyped list': [entry({ disabledTool: ['send'] }), /cannot apply disabledTool /],
  'an entry with a sandbox': [entry({ sandboxEnabled: true }), /cannot apply sandboxEnabled/],
  'an entry with empty restrictions': [entry({ disabled: false, disabledTools: [], sandboxEnabled: false }), TOOLS],
}

for (const [title, [files, expected]] of Object.entries(CASES))
  test(`restrictions: ${title}`, () =>
    withDraft(files, (draft) => {
      if (expected instanceof RegExp) assert.match(draft.withheld ?? '', expected)
      else assert.deepEqual([draft.withheld, TOOLS.filter((tool) => draft.offers(tool))], [undefined, expected])
    }))

test('a server starts in the project, whichever hidden folder has the file of its editor', async () => {
  for (const path of [
    '.roo/mcp.copy.json',
    '.kiro/settings/mcp.json',
    '.amazonq/mcp.json',
    '.amazonq/cli-agents/default.json',
  ])
    await withDraft({ [`shop/${path}`]: { mcpServers: { server } } }, ({ program }, desk) =>
      assert.equal(program.folder, desk.path('shop'), path),
    )
  await withDraft({ '.dotfiles/.mcp.json': { mcpServers: { server } } }, ({ program }, desk) =>
    assert.equal(program.folder, desk.path('.dotfiles')),
  )
})
