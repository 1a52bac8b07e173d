/** Data that the fixtures contain, as requests to a running node. */
import { accepted, Owner } from './owners.ts'

const owners = new Map<string, Owner>()

/** Returns the owner with this label, and notes it for `questions`. */
export const owner = (label: string): Owner => {
  const known = owners.get(label) ?? new Owner(label)
  owners.set(label, known)
  return known
}

const HANDLES = ['ada', 'zed', 'bare', 'mixed', 'contested', 'former']
const NAMES = ['ada/weather', 'ada/old-name', 'ada/new-name', 'ada/shared', 'ada/natively', 'bare/tool']

/** Returns the paths whose answers a fixture records. */
export const questions = (): readonly string[] => [
  ...[...owners.values()]
    .filter(({ label }) => label !== 'secret')
    .map(({ id, label }) => `/v1/${label.startsWith('dev-') ? 'developers' : 'entities'}/${id}`),
  ...(owners.has('secret') ? ['/v1/services?name=checkout'] : []),
  ...HANDLES.map((handle) => `/v1/handles/${handle}`),
  ...NAMES.flatMap((name) => [`/v1/names/${name}`, `/v1/names/${name}/versions`]),
]

const register = (url: string, label: string, fields = {}, developer?: Owner): Promise<void> =>
  accepted(owner(label).native(url, 'register', owner(label).profile(fields, developer)))

const registerZynd = (url: string, label: string, fields = {}, developer?: Owner): Promise<void> =>
  accepted(owner(label).zynd(url, 'register', owner(label).profile(fields, developer)))

const registerDeveloper = (url: string, label: string, fields = {}, offsetMs = 0): Promise<void> => {
  const one = owner(label)
  return accepted(one.native(url, 'register_developer', { public_key: one.key, name: label, ...fields }, one, offsetMs))
}

const registerZyndDeveloper = (url: string, label: string): Promise<void> => {
  const body = { public_key: owner(label).key, name: label, github: '', profile_url: '' }
  return accepted(owner(label).zynd(url, 'register_developer', body))
}

export const writePurged = async (url: string): Promise<void> => {
  await register(url, 'purged')
  await accepted(owner('purged').native(url, 'deregister', {}))
}

/** Agents of `writeCommon` that are still registered. */
export const LIVE: readonly string[] = ['native', 'zynd', 'named']

/** Writes what all releases accept. */
export const writeCommon = async (url: string): Promise<void> => {
  const [ada, zed] = [owner('dev-ada'), owner('dev-zed')]
  await registerDeveloper(url, ada.label, { handle: 'ada' })
  await accepted(ada.native(url, 'update_developer', { github: 'ada-labs' }))
  await registerZyndDeveloper(url, zed.label)
  await accepted(zed.zynd(url, 'claim_handle', { developer_id: zed.id, handle: 'zed', public_key: zed.key }))
  await registerDeveloper(url, 'dev-former', { handle: 'former' })
  await accepted(owner('dev-former').native(url, 'deregister_developer', {}))
  await register(url, 'native', { entity_pricing: { per_call: 2 } })
  await accepted(owner('native').native(url, 'update', { summary: 'second: 天气', version: '2' }))
  await registerZynd(url, 'zynd')
  await accepted(owner('zynd').zynd(url, 'update', { name: 'zynd renamed', summary: 'second' }))
  await accepted(owner('zynd').zynd(url, 'update', { summary: 'third', tags: ['two'] }))
  await register(url, 'named', {}, ada)
  for (const version of ['1.0.0', '1.1.0']) {
    await accepted(ada.native(url, 'bind_name', { entity_name: 'weather', version }, owner('named')))
  }
  await register(url, 'native-ended')
  await accepted(owner('native-ended').native(url, 'deregister', {}))
  await registerZynd(url, 'zynd-ended')
  await accepted(owner('zynd-ended').zynd(url, 'deregister'))
  await register(url, 'ended-by-developer', {}, ada)
  await accepted(ada.native(url, 'deregister', {}, owner('ended-by-developer')))
}

/** Writes the kinds of rows that format 3 added. An instance would expire before the tests read it. */
export const writeFormat3 = async (url: string): Promise<void> => {
  const ada = owner('dev-ada')
  const service = { developer_public_key: ada.key, name: 'checkout', keys: [{ public_key: owner('secret').key }] }
  await accepted(ada.native(url, 'create_service', service))
  const tools = [{ name: 'get_tide', description: 'Times of 潮汐', inputSchema: { type: 'object' } }]
  await register(url, 'with-tools', { tools, summary: 'long '.repeat(700), labels: { env: 'prod' } })
}

/** The managed team in the fixtures from format 4 on. */
export const TEAM = {
  name: 'payments',
  holder: 'grace',
  service: 'invoices',
  questions: ['/v1/teams', '/v1/handles/payments', '/v1/services?name=invoices'],
} as const

/** Writes what only the first release accepts or keeps. */
export const writeFormat1 = async (url: string): Promise<void> => {
  const [ada, bare] = [owner('dev-ada'), owner('dev-bare')]
  await register(url, 'unused')
  await register(url, 'native-then-zynd')
  await accepted(owner('native-then-zynd').zynd(url, 'update', { summary: 'other form', tags: ['other'] }))
  await registerZynd(url, 'zynd-then-native', {}, ada)
  await accepted(owner('zynd-then-native').native(url, 'update', { name: 'other form' }))
  await accepted(ada.native(url, 'bind_name', { entity_name: 'natively', version: '1' }, owner('zynd-then-native')))
  await register(url, 'ended-in-other-form')
  await accepted(owner('ended-in-other-form').zynd(url, 'deregister'))
  await register(url, 'large', { capability_summary: { text: 'x'.repeat(50_000) } }, ada)
  await register(url, 'large-update')
  await accepted(owner('large-update').native(url, 'update', { entity_pricing: { text: 'y'.repeat(40_000) } }))
  await register(url, 'invisible', { name: '\u200b' })
  await register(url, 'renamed', { entity_name: 'old-name' }, ada)
  await accepted(ada.native(url, 'bind_name', { entity_name: 'new-name', version: '' }, owner('renamed')))
  await register(url, 'successor', { entity_name: 'old-name' }, ada)
  await register(url, 'of-bare', { entity_name: 'tool' }, bare)
  await accepted(bare.native(url, 'claim_handle', { handle: 'bare' }))
  await registerZyndDeveloper(url, 'dev-mixed')
  await accepted(owner('dev-mixed').native(url, 'claim_handle', { handle: 'mixed' }))
}

/** Claims names on both sides of a split. The earlier claims have the later signed times. */
export const writeContested = async (url: string, otherSide: string): Promise<void> => {
  for (const [side, label, offsetMs] of [
    [url, 'first', 20_000],
    [otherSide, 'second', -20_000],
  ] as const) {
    await registerDeveloper(side, `dev-${label}`, { handle: 'contested' }, offsetMs)
    const agent = owner(label)
    const body = agent.profile({ name: 'Shared', entity_name: 'shared' }, owner('dev-ada'))
    await accepted(agent.native(side, 'register', body, agent, offsetMs))
  }
}
