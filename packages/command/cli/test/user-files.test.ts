/** Each command that changes or reads a user's file, with each thing that its path and its text can be. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { formatTeamToken } from '@rollcall/protocol'
import { parseServicesFile } from '@rollcall/watcher/file'
import { FORMS, giveAway, identityOf } from '../../../base/identity/test/path-forms.ts'
import { Connection } from '../../connection/src/connection.ts'
import { Terminal } from '../../terminal/src/terminal.ts'
import { atDesk } from './command.ts'
import { noNode } from './no-node.ts'

const registry = await noNode()
const SERVERS = '{\n  "mcpServers": {\n    "wiki": { "url": "https://wiki.example/mcp" }\n  }\n}\n'

/** The file, its content, and the command. FILE stands for its path, and HOME for the home directory. */
const WRITERS = [
  ['.claude.json', '{}\n', `connect claude-code --write --registry ${registry}`],
  ['any.json', '{}\n', `connect cursor --write --file FILE --registry ${registry}`],
  ['.rollcall/contexts.json', '{"contexts":{}}\n', `context add work ${registry}`],
  ['services.yaml', 'services: []\n', 'import HOME/servers.json --out FILE'],
  ['key.json', 'old', 'keys new --force --key FILE'],
  ['data/admin-tokens', '', 'token mint --data HOME/data'],
]

const wordsOf = (line: string, file: string, home: string): string[] =>
  line.split(' ').map((word) => word.replace('FILE', file).replace('HOME', home))

for (const [name, content, line] of WRITERS)
  test(`${line.split(' ', 2).join(' ')} keeps the owner, the mode and the links of ${name}`, async () => {
    for (const [form, arrange] of Object.entries(FORMS))
      await atDesk(async (desk) => {
        // A hard link of a key is its backup, and keeps the old one.
        if (name === 'key.json' && form === 'a hard link') return
        const path = desk.path(name)
        writeFileSync(desk.path('servers.json'), SERVERS)
        const real = arrange(path, content, name === 'key.json' ? 0o660 : 0o664)
        const before = identityOf(path)
        const { code, stderr } = await desk.call(wordsOf(line, path, desk.home))
        assert.equal(code, 0, stderr)
        assert.notEqual(readFileSync(real, 'utf8'), content, form)
        assert.deepEqual(identityOf(path), before, form)
      })
  })

test("what connect creates in a person's home belongs to that person", () =>
  atDesk(async (desk) => {
    const { uid } = giveAway(desk.home)
    const { stdout } = await desk.call([
      'connect',
      'codex',
      '--write',
      '--json',
      '--registry',
      registry,
      '--token',
      'a',
    ])
    const { file, token_file: tokenFile } = JSON.parse(stdout)
    for (const path of [file, tokenFile, dirname(file), dirname(tokenFile)]) assert.equal(statSync(path).uid, uid, path)
  }))

test('the token that was appended to a file last counts, however the file ended', () =>
  atDesk(async (desk) => {
    const plain = (letter: string): string => `rcc_${letter.repeat(20)}rcc_${letter.repeat(19)}`
    const keyed = (letter: string, team = 'shop'): string =>
      formatTeamToken({ token: plain(letter), team, seed: new Uint8Array(32) })
    const tokenFile = desk.path('token')
    const streams = { stdout: process.stdout, stderr: process.stderr, environment: desk.environment }
    const tokenIn = (text: string): string | undefined => {
      writeFileSync(tokenFile, text)
      return new Connection({ tokenFile }, new Terminal({}, streams)).token
    }
    for (const old of [plain('a'), keyed('a'), `"${plain('a')}"`, plain('a') + plain('c')])
      for (const end of ['\n', '', '\r\n', ' ', ' # of Ada\n', ' # of Ada'])
        for (const added of [plain('b'), keyed('b')]) assert.equal(tokenIn(`${old}${end}${added}\n`), added, old + end)
    assert.equal(tokenIn(`${plain('a')}\n# ${plain('b')}\n#${plain('c')}\n`), plain('a'))
    assert.throws(() => tokenIn(`${keyed('a')}\n${keyed('b', 'bank')}`), /several teams/)
  }))

const DAMAGES: readonly (readonly [RegExp, (text: string) => string])[] = [
  [/Markdown/, (text) => `\`\`\`text\n${text}\`\`\`\n`],
  [/Markdown/, (text) => `${text}\`\`\`\n`],
  [/conflict marker/, (text) => text.replace(/(.*\n)$/, '<<<<<<< HEAD\n$1=======\n$1>>>>>>> main\n')],
  [/no-break space/, (text) => text.replace(/^ +/gm, (spaces) => '\u00a0'.repeat(spaces.length))],
  [/no-break space/, (text) => text.replace(/([:=]) /, '$1\u00a0')],
]
const CODEX = '[mcp_servers.wiki]\n  url = "https://wiki.example/mcp"\n'
const READERS = [
  ['node.toml', '[node]\n  name = "a"\n', 'node config show --config FILE'],
  ['policy.toml', '[access]\n  read = "token"\n', `cluster apply FILE --registry ${registry}`],
  ['mcp.json', SERVERS, 'import FILE --out -'],
  ['pasted', SERVERS, 'import FILE --out -'],
  ['config.toml', CODEX, 'import FILE --out -'],
  ['.claude.json', SERVERS, `connect claude-code --write --registry ${registry}`],
  ['.codex/config.toml', CODEX, `connect codex --write --registry ${registry}`],
  ['.rollcall/contexts.json', '{\n  "contexts": {}\n}\n', 'context list'],
  ['key.json', '{\n  "private_key": "a"\n}\n', 'keys show --key FILE'],
  ['token', 'abc\n', `whoami --token-file FILE --registry ${registry}`],
]

for (const [name, content, line] of READERS)
  test(`${line.split(' ')[0]} names what copying or merging has left in ${name}`, () =>
    atDesk(async (desk) => {
      const path = desk.path(name)
      mkdirSync(dirname(path), { recursive: true })
      for (const [cause, damage] of DAMAGES.filter(([, damage]) => damage(content) !== content)) {
        writeFileSync(path, damage(content))
        const { code, stderr } = await desk.call(wordsOf(line, path, desk.home))
        assert.match(stderr, cause)
        assert.notEqual(code, 0)
      }
    }))

test('a watcher names what copying or merging has left in its file, and takes the same characters in a text', () => {
  const services = 'services:\n  - name: wiki\n    url: https://wiki.example/mcp\n'
  for (const [cause, damage] of DAMAGES) assert.throws(() => parseServicesFile(damage(services), 'file'), cause)
  parseServicesFile(`${services}    summary: |\n      \`\`\`\n      10\u00a0km\n`, 'file')
})
