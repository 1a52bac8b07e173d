/** People and models who search and call at all nodes. Counts their requests and what failed. */
import { accountAt } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { editor } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { metricsText } from '../../e2e/support/metrics.ts'

const WORDS = ['times of high water', 'tide', 'low watr', 'agent']

export const KINDS = ['calls', 'visits of own addresses', 'calls with a login', 'changes of rules', 'reads'] as const
/** So many services have rules. */
export const RULED = 50

export class Users {
  readonly counts = Object.fromEntries(KINDS.map((kind) => [kind, 0]))
  readonly failures = Object.fromEntries(KINDS.map((kind) => [kind, []]))
  readonly #urls: readonly string[]
  readonly #token: string
  readonly #services: readonly string[]
  readonly #editors = new Map()

  /** `services` are the full names of callable ones. */
  constructor(urls: readonly string[], token: string, services: readonly string[]) {
    this.#urls = urls
    this.#token = token
    this.#services = services
  }

  call(): Promise<void> {
    return this.#count('calls', async (at, url) => {
      if (!this.#editors.has(url)) this.#editors.set(url, editor(`${url}/mcp`, this.#token))
      const { use, call } = await this.#editors.get(url)
      const answers = [await call(`${this.#services[at % this.#services.length]}:tide_${at % 9}`)]
      if (at % 10 === 0) answers.push(await use('find_tools', { query: WORDS[at % WORDS.length] }))
      for (const { isError, content } of answers) if (isError) throw new Error(content[0].text)
    })
  }

  /** An editor connects, lists the tools, calls one, and leaves without a word. */
  visit(): Promise<void> {
    return this.#count('visits of own addresses', async (at, url) => {
      const { client, use } = await editor(`${url}/mcp/${this.#services[at % this.#services.length]}`, this.#token)
      try {
        const { isError, content } = await use((await client.listTools()).tools[0].name)
        if (isError) throw new Error(content[0].text)
      } finally {
        await client.close()
      }
    })
  }

  /** `people` have logged in to the service `boards`, in their order. */
  callWithLogin(people: readonly string[]): Promise<void> {
    return this.#count('calls with a login', async (at, url) => {
      const said = await accountAt(url, people[at % people.length]).call('boards:whoami')
      if (said !== `user-${at % people.length}`) throw new Error(said)
    })
  }

  /** Allows each service to its team, and then disables and enables a tool that nobody calls. */
  changeRule(): Promise<void> {
    return this.#count('changes of rules', async (at, url) => {
      const [service, round] = [this.#services[at % RULED], Math.floor(at / RULED)]
      const change =
        round === 0
          ? { action: 'allow', target: service, names: ['shop'] }
          : { action: round % 2 === 1 ? 'disable' : 'enable', target: `${service}:tide_9` }
      const { error, message } = await accountAt(url, this.#token).ask('POST', '/v1/rules', change)
      if (error) throw new Error(message)
    })
  }

  read(): Promise<void> {
    return this.#count('reads', async (at, url) => {
      const [name, words] = [this.#services[at % this.#services.length].split('/')[1], WORDS[at % WORDS.length]]
      const paths = [
        `/v1/search?q=${words} ${at}`,
        `/v1/search?q=${words}&federated=true`,
        `/v1/services/${name}`,
        '/v1/services?sort=worst',
        '/v1/watchers',
      ]
      if (at % 50 === 0) await metricsText(url)
      const path = paths[at % paths.length]
      const response = await fetch(url + path, { headers: { authorization: `Bearer ${this.#token}` } })
      const body = await response.json()
      if (!response.ok || body.complete === false) throw new Error(`${path}: ${JSON.stringify(body.links ?? body)}`)
    })
  }

  async stop(): Promise<void> {
    for (const one of this.#editors.values()) await (await one).client.close()
  }

  async #count(what: (typeof KINDS)[number], work: (at: number, url: string) => Promise<void>): Promise<void> {
    const at = this.counts[what]++
    await work(at, this.#urls[at % this.#urls.length]).catch((error) => this.failures[what].push(String(error)))
  }
}
