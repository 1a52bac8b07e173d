/** Measures look-ups and searches at a node that requires tokens beside an open one. They take turns. */
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { putClock, putDecision, putEntry } from '@rollcall/core'
import { loadConfig } from '@rollcall/node'
import { decodeDecision, entryDelta, hashOfToken } from '@rollcall/protocol'
import { SignJWT } from 'jose'
import { decide } from '../access/sign-decision.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { compare } from './lookup.ts'
import { registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

const ENTITIES = 1_000
const TOKEN = `rcc_${'a'.repeat(43)}`
const UNLIMITED = 'limits.reads_per_address_per_minute=0'
/** Many short rounds, so that both nodes share the noise of the machine. */
const ROUNDS = 31

const grantFor = async ({ settings }: BenchNode, nowMs: number) => {
  const loaded = loadConfig({ set: settings }, {})
  if (!loaded.ok) throw new Error(loaded.problems.join())
  const grant = {
    sha256: hashOfToken(TOKEN),
    scopes: ['search'],
    teams: [],
    expiresAtMs: nowMs + 86_400_000,
    note: '',
  } as const
  const decision = decodeDecision(await decide(loaded.config, { kind: 'grant', subjects: [], grant, nowMs }))
  if (!decision.ok) throw new Error(decision.message)
  return putDecision(decision.value)
}

/** Returns a token of about 1 KB, as identity providers issue them, and the settings that accept it. */
const issuedToken = async (keysFile: string) => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  await writeFile(keysFile, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }))
  const [iss, groups] = ['https://login.example', Array.from({ length: 30 }, (_, number) => `group-${number}`)]
  const claims = new SignJWT({ iss, aud: 'rollcall', sub: 'someone', groups }).setExpirationTime('1d')
  const settings = [
    `access.issuers=${JSON.stringify([{ issuer: iss, audiences: ['rollcall'], keys_file: keysFile }])}`,
    `access.grants=${JSON.stringify([{ claims: { groups: 'group-7' }, scopes: ['search'], teams_claim: 'groups' }])}`,
  ]
  return { settings, token: await claims.setProtectedHeader({ alg: 'RS256' }).sign(privateKey) }
}

const run = async ({ quick }: BenchOptions): Promise<readonly Figure[]> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-keys-'))
  const issued = await issuedToken(join(folder, 'keys.json'))
  const clusters = [
    await BenchNodes.of(1, [UNLIMITED]),
    await BenchNodes.of(1, [UNLIMITED, 'access.read=token']),
    await BenchNodes.of(1, [UNLIMITED, 'access.read=token', ...issued.settings]),
  ]
  try {
    const wallMs = Date.now()
    const records = Array.from({ length: ENTITIES }, (_, number) => registered(number, wallMs))
    const nodes = clusters.flatMap((cluster) => cluster.nodes)
    for (const node of nodes) {
      const entries = records.map((record) => putEntry(entryDelta(record)))
      await writeStore(node.dataDir, [...entries, putClock(wallMs), await grantFor(node, wallMs)])
      await node.start({ join: [] })
    }
    const servers = nodes.map((node, at) => ({
      name: ['open', 'with a token', 'with a token of an issuer'][at] ?? '',
      url: node.url,
      headers: at === 0 ? '' : `Authorization: Bearer ${at === 1 ? TOKEN : issued.token}\r\n`,
      look: () => node.look(),
    }))
    const measure = async (what: string, paths: readonly string[], each: number): Promise<Figure[]> => {
      const figures = await compare(servers, paths, { each, rounds: quick ? 6 : ROUNDS })
      const [open = 0, ...closed] = figures.filter(({ unit }) => unit === '/s').map(({ value }) => value)
      const kept = closed.map(
        (rate, at): Figure => ({
          what: `… rate kept ${servers[at + 1]?.name}`,
          value: (100 * rate) / open,
          unit: '%',
          goal: { is: 'at least', value: 90 },
        }),
      )
      return [
        ...figures.map((figure) => (figure.unit === '/s' ? { ...figure, what: `${what}, ${figure.what}` } : figure)),
        ...kept,
      ]
    }
    const words = records.map(({ profile }) => `/v1/search?status=any&limit=10&q=${encodeURIComponent(profile.name)}`)
    return [
      ...(await measure(
        'look-ups by id',
        records.map(({ id }) => `/v1/entities/${id}`),
        200,
      )),
      ...(await measure('searches by word', words, 25)),
    ]
  } finally {
    for (const cluster of clusters) await cluster.stop()
    await rm(folder, { recursive: true })
  }
}

export const tokens: Bench = { name: 'tokens', what: 'look-ups and searches with a required token, and without', run }
