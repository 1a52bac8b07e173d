/** The loop of docs/production.md with a good setting, and with two bad ones. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { until } from '../view.ts'
import { callsPass, PATIENCE_MS, THREE } from './first-day.ts'
import { blocksOf } from './site.ts'

const [GOOD] = blocksOf('Change a setting')
const SCRAPE = `fetch(\\"http://127.0.0.1:9464/metrics\\").then(({ status }) => console.log(status))`

export const settingJobs = (world) => {
  const { site, admin } = world
  const file = admin.path('prod/node.toml')
  const containers = () => Promise.all(THREE.map((name) => site.containerOf(name)))
  let before = ''
  const loopWith = (setting) => {
    writeFileSync(file, `${before}\n${setting}`)
    return admin.shell(`{\n${blocksOf('Upgrade')[0].replace('--wait 2m', '--wait 1m')}} 2>&1`)
  }
  const powerCut = async (names) => {
    for (const name of names) await site.docker('restart', '-t', '0', await site.containerOf(name))
  }
  return [
    {
      name: 'the loop restarts each node for a setting that needs it',
      run: async () => {
        before = readFileSync(file, 'utf8')
        assert.doesNotMatch(await loopWith(GOOD), /error:/)
        for (const name of THREE)
          assert.equal(await admin.on(name, `docker compose exec -T node node -e "${SCRAPE}"`), '200')
        assert.deepEqual(JSON.parse(await admin.shell('rollcall status --json')).problems, [])
      },
    },
    {
      name: 'with an address that the machines lack, the loop stops no node, and all survive a power cut',
      run: async () => {
        const running = await containers()
        const printed = await loopWith(GOOD.replace('0.0.0.0', '192.0.2.1'))
        assert.equal(printed.match(/cannot listen on metrics.listen 192.0.2.1:9464/g)?.length, 1, printed)
        assert.deepEqual(await containers(), running)
        await powerCut(THREE)
        await admin.shell('rollcall status --wait 2m')
      },
    },
    {
      name: 'with a setting that fails only at the start, two of three nodes keep running, and survive a power cut',
      run: async () => {
        const [, ...running] = await containers()
        assert.match(await loopWith(GOOD.replace('9464', '9001')), /m1.example.org does not answer/)
        assert.deepEqual((await containers()).slice(1), running)
        await powerCut(['m2', 'm3'])
        await until(PATIENCE_MS, () => callsPass(world, ['m2', 'm3']).then(() => true))
        await loopWith('')
        assert.match(await admin.shell('rollcall status --wait 2m'), /^peers +2 alive$/m)
      },
    },
  ]
}
