/**
 * Three clusters with the same services, which take turns. One has no rules. Approval is on in the others, and in one of them each
 * service has ten times the rules, so also those of the called service grow.
 */
import { until } from '../../e2e/support/wait.ts'
import { PER_SERVICE, startShops } from './shops.ts'
import { onStage, quantile } from './stage.ts'

const SERVICES = 100
const TEAMS = Array.from({ length: 3 }, (_, at) => `team-${at}`)
const UNLIMITED = ['reads', 'registrations'].map((kind) => `limits.${kind}_per_address_per_minute=0`)

/** Gives each service `count` rules: its approval, its limit, an allow for its own team, and others for patterns of tools. */
const prepare = async ({ urls: [url], operator, mint, watch }, shops, count) => {
  const [token, admin] = [await mint(), await operator('token mint --cluster --scope admin -q')]
  const send = async (path, body, by = token) => {
    const headers = { authorization: `Bearer ${by}`, 'content-type': 'application/json' }
    const response = await fetch(url + path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) })
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${text}`)
    return text
  }
  for (const team of TEAMS) await operator(`team create ${team}`)
  const names = Array.from({ length: SERVICES }, (_, at) => `shop-${at}`)
  const base = `http://127.0.0.1:${shops.address().port}`
  watch(
    'shops',
    names.map((name, at) => ({ name, url: `${base}/${at}`, interval: '1h' })),
  )
  for (const [at, name] of names.entries())
    await until(120_000, name, () => send('/v1/calls', { id: `${name}:list_orders_of_${at * PER_SERVICE}` }))
  if (count > 0) await operator(`service approval on --token ${admin}`)
  for (const name of count > 0 ? names : []) {
    const change = (action, tools, teams) =>
      send('/v1/rules', { action, target: `bench/${name}${tools}`, names: teams })
    await change('allow', '', ['bench'])
    await change('disable', ':drop_*')
    for (let at = 0; at < (count - 4) / TEAMS.length; at++) await change('allow', `:list_${at}_*`, TEAMS)
  }
  return {
    call: () => send('/v1/calls', { id: 'shop-0:list_orders_of_0' }),
    search: () => send('/v1/tools?q=newest+orders+of+the+shop&limit=10'),
  }
}

const medianOf = async (send, times) => {
  const took = []
  for (let at = 0; at < times; at++) {
    const startedMs = performance.now()
    await send()
    took.push(performance.now() - startedMs)
  }
  return quantile(took, 0.5)
}

const compare = async (what, [none, few, many], times) => {
  for (const send of [none, few, many]) await medianOf(send, 5 * times)
  const rounds = []
  for (let round = 0; round < 9; round++)
    rounds.push([await medianOf(few, times), await medianOf(many, times), await medianOf(none, times)])
  const ratios = rounds.map(([small, large]) => large / small)
  const small = rounds.map(([one]) => one)
  return [
    { what: `${what} with 1,000 rules, p50`, value: quantile(small, 0.5), unit: 'ms' },
    { what: 'its slowest round against its fastest', value: Math.max(...small) / Math.min(...small), unit: '×' },
    {
      what: `${what} with 1,000 rules against none`,
      value: quantile(
        rounds.map(([one, , free]) => one / free),
        0.5,
      ),
      unit: '×',
    },
    { what: `${what} with 10,000 rules against 1,000`, value: quantile(ratios, 0.5), unit: '×' },
  ]
}

const onStages = (count, work, stages = []) =>
  count === 0 ? work(stages) : onStage(1, UNLIMITED, (stage) => onStages(count - 1, work, [...stages, stage]))

export const rules = ({ quick }) =>
  onStages(3, async (stages) => {
    const shops = await startShops(SERVICES * PER_SERVICE)
    try {
      const clusters = []
      for (const [at, count] of [0, 10, 100].entries()) clusters.push(await prepare(stages[at], shops, count))
      const times = quick ? 50 : 200
      const [calls, searches] = [clusters.map(({ call }) => call), clusters.map(({ search }) => search)]
      return [...(await compare('a call', calls, times)), ...(await compare('a search', searches, times))]
    } finally {
      shops.close().closeAllConnections()
    }
  })
