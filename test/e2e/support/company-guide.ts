/** Runs the blocks of docs/company.md, and of the tasks that it links to, as they are printed, with the addresses of a test. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Running } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { COMPANY_PAGE, type Machine } from './guide.ts'
import { until } from './wait.ts'

export const SECTIONS = [COMPANY_PAGE, 'docs/credentials.md', 'docs/audit.md']
  .flatMap((page) =>
    readFileSync(join(repoRoot, page), 'utf8')
      .split(/^###? /m)
      .slice(1),
  )
  .map((text) => ({
    title: text.slice(0, text.indexOf('\n')),
    blocks: [...text.matchAll(/^```(sh|toml|yaml|toml title="policy.toml")\n(.*?)^```$/gms)].map(([, kind, code]) => ({
      kind,
      code,
    })),
  }))

export class CompanyGuide {
  readonly programs: Running[] = []
  readonly #machine: Machine
  readonly #init

  /** @param init `origin` serves the services, `alerts` takes the alerts, and `configure` adds to the own settings of the nodes. */
  constructor(machine: Machine, init) {
    this.#machine = machine
    this.#init = init
  }

  /** Runs the section whose title starts so, and returns what it prints. @param only the place of one block. */
  async follow(start: string, only?: number): Promise<string> {
    const { blocks } = SECTIONS.find(({ title }) => title.startsWith(start)) ?? assert.fail(`no section ${start}`)
    let printed = ''
    for (const { kind, code: written } of only === undefined ? blocks : [blocks[only]]) {
      const code = written
        .replaceAll('https://alerts.example.org', this.#init.alerts)
        .replaceAll(/http:\/\/127\.0\.0\.1:(500\d)/g, `${this.#init.origin}/$1`)
      if (kind === 'toml') await this.#init.configure(code)
      else if (kind.includes('policy.toml')) writeFileSync(join(this.#machine.folder, 'policy.toml'), code)
      else if (kind === 'yaml') writeFileSync(join(this.#machine.folder, 'services.yaml'), code)
      else if (code.endsWith(' &\n')) for (const line of code.trim().split('\n')) this.#start(line)
      else printed += await this.#run(code)
    }
    return printed
  }

  /** Waits until the command of step 3 shows both services with both replicas. */
  async isListed(): Promise<void> {
    await until(90_000, 'two replicas each', async () => {
      // The cluster of the container test has more services than one page shows.
      const listed = await this.#run(`${SECTIONS[2].blocks.at(-1).code.trim()} --limit 100`)
      for (const name of ['payments/billing', 'support/tickets'])
        assert.match(listed, new RegExp(`^${name} +(?:healthy|not checked) +.*2`, 'm'))
      return true
    })
  }

  #start(line: string): void {
    this.programs.push(this.#machine.startShell(line.replace(' rollcall ', ' exec rollcall ').replace(/ &$/, '')))
  }

  async #run(code: string): Promise<string> {
    const printed = await this.#machine.shell(`set -e\n${code}\nprintf '%s %s' "$PAYMENTS" "$SUPPORT" > variables`)
    const [payments, support] = readFileSync(join(this.#machine.folder, 'variables'), 'utf8').split(' ')
    this.#machine.set('PAYMENTS', payments)
    this.#machine.set('SUPPORT', support)
    return `${printed}\n`
  }
}
