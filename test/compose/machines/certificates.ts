/** Changes `--tls` on running machines, with the lines that the command prints. ACME needs the programs Pebble and Caddy. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../view.ts'
import { callsPass, PATIENCE_MS, THREE } from './first-day.ts'

/** @param ca the file of the only CA that the machines' certificates have afterwards. */
const changeTls = async (world, options, ca) => {
  const { site, admin, team } = world
  const printed = await admin.shell(`rollcall cluster init prod ${options} 2>&1`)
  if (printed.includes('ca.pem has changed')) {
    copyFileSync(admin.path('prod/ca.pem'), team.path('watcher/config/ca.pem'))
    await team.shell('cd watcher && docker compose restart')
  }
  const updated = await admin.shell(`exec 2>&1; ${/^ +for m in .*$/m.exec(printed)[0]}`)
  assert.equal(updated.match(/^converged/gm)?.length, THREE.length, updated)
  await callsPass(world, THREE, 10_000)
  for (const name of THREE)
    await until(PATIENCE_MS, async () => {
      const { status, text } = await site.ask(name, '/ready', { ca: readFileSync(admin.path(ca)) })
      return status === 200 || text
    })
  // A node that has not restarted still has to trust its peers, once their connections are new.
  await admin.on('m1', 'docker compose restart node')
  await admin.shell('rollcall status --wait 2m')
  await callsPass(world, THREE, 10_000)
}

/** The certificate also serves Pebble, at the address of m4. */
const createCompanyFiles = ({ site, admin }) =>
  admin.shell(`cp prod/ca.pem own.pem
    new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
    $new -subj /CN=company -keyout company.key -out company.pem
    $new -subj /CN=machines -keyout privkey.pem -out fullchain.pem -CA company.pem -CAkey company.key \\
      -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.org,IP:${site.ipOf('m4')}'`)

/** Runs `work` with the URL of an ACME directory, whose CA is in pebble.pem. */
const withPebble = async ({ site, admin }, work) => {
  const directory = `${site.ipOf('m4')}:${await freePort()}`
  const management = `${site.ipOf('m4')}:${await freePort()}`
  const addresses = { listenAddress: directory, managementListenAddress: management, httpPort: 80, tlsPort: 443 }
  const config = { pebble: { ...addresses, certificate: 'fullchain.pem', privateKey: 'privkey.pem' } }
  writeFileSync(admin.path('pebble.json'), JSON.stringify(config))
  const env = { ...admin.env, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' }
  const pebble = spawn('with-hosts', ['pebble', '-config', 'pebble.json'], { cwd: admin.home, env, stdio: 'ignore' })
  const ended = once(pebble, 'exit')
  try {
    const fetchCa = `curl -fsS --noproxy '*' --cacert company.pem -o pebble.pem https://${management}/roots/0`
    await until(PATIENCE_MS, () => admin.shell(fetchCa).then(() => true))
    await work(`https://${directory}/dir`)
  } finally {
    pebble.kill()
    await ended
  }
}

/** An engine without that image gets one with the Caddy of this machine, for the time of `work`. */
const withCaddyImage = async ({ site, admin }, work) => {
  if (await site.docker('images', '-q', 'caddy:2')) return work()
  await admin.shell(`mkdir caddy && cp "$(command -v caddy)" caddy
    printf 'FROM node:26-bookworm-slim\\nCOPY caddy /usr/bin/\\n' > caddy/Dockerfile`)
  await site.docker('build', '-t', 'caddy:2', admin.path('caddy'))
  await work().finally(() => site.docker('rmi', '-f', 'caddy:2'))
}

export const certificateJobs = (world) => [
  {
    name: "the machines change to the operator's certificate files, and calls go on",
    run: async () => {
      await createCompanyFiles(world)
      await changeTls(world, '--tls fullchain.pem --tls privkey.pem --ca company.pem', 'company.pem')
    },
  },
  {
    name: 'the machines change to an ACME directory, and back to the own CA',
    run: () =>
      withCaddyImage(world, () =>
        withPebble(world, async (url) => {
          await changeTls(world, `--tls ${url} --ca pebble.pem`, 'pebble.pem')
          await changeTls(world, '--tls own', 'own.pem')
        }),
      ),
  },
]
