/** People and models who search and call at all nodes. Counts their requests and what failed. */
import { editor } from '../../../packages/calls/test/nodes/support/servers.ts'
import { metricsText } from '../../e2e/support/metrics.ts'

const WORDS = ['times of high water', 'tide', 'low watr', 'agent']

export class Users {
  readonly counts = { calls: 0, reads: 0 }
  readonly failures = { calls: [] as string[], reads: [] as string[] }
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
      const answers = [await call(`${this.#services[at % this.#services.length]}:tide_${at % 10}`)]
      if (at % 10 === 0) answers.push(await use('find_tools', { query: WORDS[at % WORDS.length] }))
      for (const { isError, content } of answers) if (isError) throw new Error(content[0].text)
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

  async #count(what: 'calls' | 'reads', work: (at: number, url: string) => Promise<void>): Promise<void> {
    const at = this.counts[what]++
    await work(at, this.#urls[at % this.#urls.length]).catch((error) => this.failures[what].push(String(error)))
  }
}
