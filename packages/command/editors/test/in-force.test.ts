/** `connect --write` and `doctor --editor` with the other files of an editor. The benchmark `editors` asks the real editors. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { EDITOR_NAMES, EDITORS, fileLines } from '@rollcall/known-editors'
import { atDesk } from '../../cli/test/command.ts'
import { noNode } from '../../cli/test/no-node.ts'
import { obstaclesTo } from '../src/connect/in-force.ts'
import { parseToml } from '../src/import/syntax.ts'

const registry = await noNode()
const OLD = { rollcall: { type: 'http', url: `${registry}/mcp` } }
const printed = (editor) =>
  fileLines(editor, [{ name: 'rollcall', url: `${registry}/mcp` }], { by: 'variable' }).join('\n')

/** Runs `work` in the folder `shop/src` of the repository `shop`, below a new home directory. */
const inProject = (work) =>
  atDesk(async (desk) => {
    const home = realpathSync(desk.home)
    const at = (name) => join(home, name)
    const put = (name, content) => {
      mkdirSync(dirname(at(name)), { recursive: true })
      writeFileSync(at(name), typeof content === 'string' ? content : JSON.stringify(content))
    }
    const call = (words, more = {}) => desk.call([...words, '--registry', registry], { HOME: home, ...more })
    const connect = (editor, words = [], more = {}) => call(['connect', editor, '--write', ...words], more)
    /** Checks that both commands come to the same result: success, or a failure with this cause. */
    const expect = async (editor, cause = undefined) => {
      const written = await connect(editor)
      const checked = await call(['doctor', '--editor', editor])
      const exit = cause ? 1 : 0
      assert.deepEqual([written.code, checked.code], [exit, exit], written.stderr + checked.stdout)
      assert.equal(/ reaches /.test(written.stdout), !cause)
      if (cause) for (const text of [written.stderr, checked.stdout]) assert.match(text, cause)
    }
    for (const name of ['shop/.git', 'shop/src', 'bank/.git']) mkdirSync(at(name), { recursive: true })
    const before = process.cwd()
    process.chdir(at('shop/src'))
    await work({ at, put, call, connect, expect }).finally(() => process.chdir(before))
  })

const PROJECT_FILES = {
  ...Object.fromEntries(
    EDITOR_NAMES.map((editor) => [editor, EDITORS[editor].file.split(/[ ,]/)[0].replace('~/', '')]),
  ),
  windsurf: '.devin/mcp_config.json',
  zed: '.zed/settings.json',
}

for (const editor of EDITOR_NAMES.filter((name) => name !== 'claude-desktop'))
  test(`${editor}: the printed entry in a project's file is named, and the new one counts once that is gone`, () =>
    inProject(async ({ at, put, call, expect }) => {
      const name = `shop/${PROJECT_FILES[editor]}`
      put(name, printed(editor))
      const alone = await call(['doctor', '--editor', editor])
      assert.match(alone.stdout, new RegExp(`uses rollcall in ${RegExp.escape(at(name))}, for ${registry}`))
      await expect(editor, new RegExp(`the entry rollcall in ${RegExp.escape(at(name))} (comes first|mixes its)`))
      put(name, printed(editor).replace('rollcall', 'other'))
      assert.equal((await call(['doctor', '--editor', editor])).code, 0)
    }))

test('each entry of Claude Code that wins is named with its removal, also in the other projects that it knows', () =>
  inProject(async ({ at, put, connect }) => {
    const projects = Object.fromEntries(['shop', 'bank', 'gone'].map((name) => [at(name), { mcpServers: OLD }]))
    put('.claude.json', { projects })
    for (const name of ['bank/.mcp.json', '.mcp.json']) put(name, { mcpServers: OLD })
    const { error, details } = JSON.parse((await connect('claude-code', ['--json'])).stderr)
    const removal = (scope, folder) => `run \`claude mcp remove rollcall --scope ${scope}\` in ${at(folder)}`
    assert.equal(error, 'not_in_force')
    assert.deepEqual(
      details.obstacles.map(({ remedy }) => remedy),
      [removal('local', 'shop'), removal('project', ''), removal('local', 'bank'), removal('project', 'bank')],
    )
  }))

const CODEX = '[mcp_servers.rollcall]\n'
const trusting = (folder, level) => `[projects.${JSON.stringify(folder)}]\ntrust_level = "${level}"\n`

const CASES = [
  [
    'claude-code',
    'a project entry that the person has rejected',
    undefined,
    () => ({
      'shop/.mcp.json': { mcpServers: OLD },
      'shop/.claude/settings.local.json': { disabledMcpjsonServers: ['rollcall'] },
    }),
  ],
  [
    'claude-code',
    'a server that is off in this project',
    /disabledMcpServers in/,
    (at) => ({ '.claude.json': { projects: { [at('shop')]: { disabledMcpServers: ['rollcall'] } } } }),
  ],
  [
    'claude-code',
    'a server that is off in another project',
    undefined,
    (at) => ({ '.claude.json': { projects: { [at('bank')]: { disabledMcpServers: ['rollcall'] } } } }),
  ],
  [
    'claude-code',
    'an entry for the first work tree',
    /--scope local/,
    (at) => ({
      'shop/src/.git': `gitdir: ${at('gone')}/.git/worktrees/src\n`,
      '.claude.json': { projects: { [at('gone')]: { mcpServers: OLD } } },
    }),
  ],
  [
    'claude-code',
    'a list that denies it',
    /deniedMcpServers in/,
    () => ({ '.claude/settings.json': { deniedMcpServers: [{ serverName: 'rollcall' }] } }),
  ],
  [
    'claude-code',
    'a list that allows only others',
    /allowedMcpServers in .* lacks/,
    () => ({ '.claude/settings.json': { allowedMcpServers: [] } }),
  ],
  [
    'claude-code',
    'a list that allows it',
    undefined,
    () => ({ '.claude/settings.json': { allowedMcpServers: [{ serverName: 'rollcall' }] } }),
  ],
  ['claude-code', 'a comment in its own file', /JSON has no comments/, () => ({ '.claude.json': '// mine\n{}' })],
  [
    'codex',
    'an entry in another trusted project',
    /bank.* mixes its url/,
    (at) => ({ '.codex/config.toml': trusting(at('bank'), 'trusted'), 'bank/.codex/config.toml': printed('codex') }),
  ],
  [
    'codex',
    'an entry in a project that is not trusted',
    undefined,
    (at) => ({ '.codex/config.toml': trusting(at('shop'), 'untrusted'), 'shop/.codex/config.toml': printed('codex') }),
  ],
  [
    'codex',
    'a project that only sets a timeout',
    undefined,
    () => ({ 'shop/.codex/config.toml': `${CODEX}tool_timeout_sec = 9` }),
  ],
  [
    'codex',
    'an entry that is off',
    /enabled set to false/,
    () => ({ '.codex/config.toml': `${CODEX}enabled = false` }),
  ],
  [
    'codex',
    'an entry that the project turns on',
    undefined,
    () => ({ '.codex/config.toml': `${CODEX}enabled = false`, 'shop/.codex/config.toml': `${CODEX}enabled = true` }),
  ],
  ['codex', 'a broken file of the project', /conflict marker/, () => ({ 'shop/.codex/config.toml': '<<<<<<< HEAD\n' })],
  [
    'gemini',
    'a list that excludes it',
    /mcp\.excluded in/,
    () => ({ '.gemini/settings.json': { mcp: { excluded: ['rollcall'] } } }),
  ],
  [
    'kiro',
    'an entry that is off',
    /disabled set to true/,
    () => ({ '.kiro/settings/mcp.json': { mcpServers: { rollcall: { disabled: true } } } }),
  ],
  ['opencode', 'an entry above the repository', undefined, () => ({ 'opencode.json': printed('opencode') })],
]

for (const [editor, what, cause, filesOf] of CASES)
  test(`${editor}: ${what} ${cause ? 'is named' : 'is no obstacle'}`, () =>
    inProject(async ({ at, put, expect }) => {
      for (const [name, content] of Object.entries(filesOf(at))) put(name, content)
      await expect(editor, cause)
    }))

test("an administrator's file is named, also a weaker one whose members Codex would mix in", () =>
  inProject(async ({ at, put, connect }) => {
    for (const [editor, name, content, cause] of [
      ['claude-code', 'managed-mcp.json', {}, /takes servers only from/],
      ['codex', 'config.toml', printed('codex'), /mixes its url/],
      ['codex', 'config.toml', `${CODEX}command = "old"`, /^$/],
      ['codex', 'managed_config.toml', `${CODEX}command = "old"`, /mixes its command/],
    ]) {
      put(`system/${name}`, content)
      const file = (await connect(editor, ['-q'])).stdout.trim()
      const places = { environment: { HOME: at('') }, workingFolder: at('shop'), systemFolder: at('system') }
      const obstacles = obstaclesTo({ editor, file, ...places }, ['rollcall'])
      assert.match(obstacles.map((one) => one.cause).join(), cause)
    }
  }))

test('the members with which Codex would reject its file go', () =>
  inProject(async ({ at, put, expect }) => {
    const members = ['url', 'oauth_resource', 'http_headers_helper', 'http_headers_helper_env_vars', 'bearer_token']
    put('.codex/config.toml', CODEX + members.map((member) => `${member} = "x"\n`).join(''))
    await expect('codex')
    const { rollcall } = parseToml(readFileSync(at('.codex/config.toml'), 'utf8'), '').mcp_servers
    assert.deepEqual(Object.keys(rollcall), ['command', 'args'])
  }))

test('line ends that Codex cannot read are named', () =>
  inProject(async ({ put, connect }) => {
    put('.codex/config.toml', 'model = "a"\rratio = 1\r')
    assert.match((await connect('codex')).stderr, /carriage return/)
  }))

test('--write prefers the folder that exists', async () => {
  const remote = '.vscode-server/data/User/mcp.json'
  const desktop = process.platform === 'darwin' ? 'Library/Application Support/Code' : '.config/Code'
  for (const [editor, existing, expected, variables] of [
    ['vscode', ['.vscode-server/a'], remote],
    ['vscode', ['.vscode-server/a', `${desktop}/a`], `${desktop}/User/mcp.json`],
    ['vscode', ['.vscode-server/a', `${desktop}/a`], remote, { WSL_DISTRO_NAME: 'Debian' }],
    ['vscode', ['.vscode-server/a', `${desktop}/a`], remote, { SSH_CONNECTION: 'any' }],
    ['windsurf', ['.codeium/windsurf/a'], '.codeium/windsurf/mcp_config.json'],
    ['devin', ['.codeium/windsurf/a', '.config/devin/a'], '.config/devin/mcp_config.json'],
    ['claude-code', ['.claude/.config.json'], '.claude/.config.json'],
  ])
    await inProject(async ({ at, put, connect }) => {
      for (const name of existing) put(name, {})
      assert.equal((await connect(editor, ['-q'], variables)).stdout.trim(), at(expected))
    })
})

test("--file names any other file, and takes its rank if it is a project's", () =>
  inProject(async ({ at, put, call, connect }) => {
    assert.match((await connect('vscode')).stderr, /did not exist.*--file/)
    assert.match((await connect('codex', ['--file', '~/profile'])).stdout, /reaches .* if it reads that file/)
    assert.match(readFileSync(at('profile'), 'utf8'), /^\[mcp_servers\.rollcall\]$/m)
    assert.equal(existsSync(at('.codex')), false)
    put('shop/.mcp.json', { mcpServers: OLD })
    put('.claude.json', { mcpServers: OLD })
    assert.equal((await connect('claude-code', ['--file', '../.mcp.json'])).code, 0)
    assert.equal((await call(['doctor', '--editor', 'claude-code', '--file', '../.mcp.json'])).code, 0)
    put('.codex/config.toml', printed('codex'))
    assert.match((await connect('codex', ['--file', '../.codex/config.toml'])).stderr, /mixes its url/)
    put('shop/.mcp.json', {})
    assert.match((await connect('vscode', ['--file', '../.mcp.json'])).stderr, /does not read/)
    assert.equal((await call(['connect', 'codex', '--file', 'any'])).code, 2)
  }))

test('doctor names an entry that is missing, and one that needs a file that is gone', () =>
  inProject(async ({ at, put, call, connect }) => {
    const doctor = async () => (await call(['doctor', '--editor', 'cursor'])).stdout
    assert.match(await doctor(), /has no entry.*\n.*connect cursor --write/)
    put('token', 'abc')
    await connect('cursor', ['--token-file', at('token')])
    assert.match(await doctor(), new RegExp(`Cursor uses rollcall in .*, for ${registry}`))
    rmSync(at('token'))
    assert.match(await doctor(), /needs .*token, which is gone/)
  }))
