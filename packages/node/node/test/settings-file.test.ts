import assert from 'node:assert/strict'
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { loadConfig } from '@rollcall/node'
import { SettingsFile } from '../src/settings-file.ts'
import { newFolder, removeFolders } from './node-kit.ts'

after(removeFolders)

const hook = (name) => `[[alerts.receivers]]\nname = "${name}"\nurl = "http://hook.invalid/hidden"\n`

const setUp = () => {
  const folder = newFolder()
  const config = join(folder, 'node.toml')
  mkdirSync(folder, { recursive: true })
  let versions = 0
  /** Replaces a link, as Kubernetes does. Without a text, the link leads nowhere. */
  const replace = (text) => {
    const target = join(folder, String(versions++))
    if (text !== undefined) writeFileSync(target, text)
    rmSync(config, { force: true })
    symlinkSync(target, config)
  }
  replace(hook('old'))
  const [applied, lines] = [[], []]
  const note = (message, fields) => lines.push(`${message} ${JSON.stringify(fields)}`)
  const reconfigure = async ({ alerts }) => applied.push(alerts.receivers.map(({ name }) => name).join())
  const load = () => loadConfig({ config }, {})
  const registry = { cluster: { watchFor: () => undefined } }
  const file = new SettingsFile({ log: { info: note, warn: note }, reconfigure, registry }, load(), load)
  const save = async (text, checks = 3) => {
    replace(text)
    for (let count = 0; count < checks; count++) await file.check()
    return lines.splice(0).join('\n')
  }
  return { applied, save }
}

test('a replaced file counts once it stays the same, and the log names what needs a restart', async () => {
  const { applied, save } = setUp()
  assert.equal(await save(hook('old')), '')
  await save(hook('one'), 1)
  assert.match(
    await save(`${hook('one')}${hook('two')}[log]\nlevel = "debug"`),
    /^settings reloaded: alerts.receivers .*\nchanged settings need a restart: log.level .*$/,
  )
  assert.deepEqual(applied, ['one,two'])
})

test('a cut, invalid, empty or missing file changes nothing, and the log says why without a secret', async () => {
  const { applied, save } = setUp()
  for (const [text, reason] of [
    [hook('new').slice(0, -2), /line 3/],
    [`${hook('new')}secret = "hidden"`, /secret is not/],
    ['[alerts]\nwebhook_url = "hidden"', /invalid alerts.webhook_url/],
    ['', /is empty/],
    [undefined, /cannot read/],
  ]) {
    const logged = await save(text)
    assert.match(logged, reason)
    assert.doesNotMatch(logged, /hidden|\n/)
  }
  assert.deepEqual(applied, [])
})
