/** Files of a watcher for tests. */

const MIB = 2 ** 20
const ONE = 'services:\n  - name: a\n    url: http://a\n'

const times = (count: number, text: (at: number) => string, separator: string = ''): string =>
  Array.from({ length: count }, (_, at) => text(at)).join(separator)

const services = (count: number, more: string = ''): string =>
  `services:\n${times(count, (at) => `  - { name: s${at}, url: "http://a"${more} }\n`)}`

/** Each anchor holds the one before it. */
const levels = (first: string, count: number, holding: (alias: string) => string): string =>
  `x-0: &a0 ${first}\n${times(count, (at) => `x-${at + 1}: &a${at + 1} ${holding(`*a${at}`)}\n`)}${ONE}`

const tenfold = (alias: string): string => `[${times(10, () => alias, ',')}]`
const keys = (count: number): string => `{${times(count, (at) => `k${at}: v`, ',')}}`

/** Each refusal is matched without the name of the file and the column. */
export const EXCESSIVE: Readonly<Record<string, { readonly text: () => string; readonly refusal: RegExp }>> = {
  'an anchor in itself': {
    text: () => `${ONE}    tools: [{ name: t, inputSchema: &s { properties: { child: *s } } }]\n`,
    refusal: /^4: this alias is inside of its own anchor/,
  },
  'ten levels of aliases': {
    text: () => `${levels('[a]', 10, tenfold)}    tools: [{ name: t, inputSchema: { enum: *a10 } }]\n`,
    refusal: /^9: the file expands to more than 256 MiB/,
  },
  'four levels of a long text': {
    text: () => `${levels('t'.repeat(69_000), 4, tenfold)}    tools: [{ name: t, inputSchema: { enum: *a4 } }]\n`,
    refusal: /^5: the file expands to more than 256 MiB/,
  },
  'three levels of a long text': {
    text: () => `${levels('t'.repeat(69_000), 3, tenfold)}    tools: [{ name: t, inputSchema: { enum: *a3 } }]\n`,
    refusal: /^8: a value expands to more than 4 MiB/,
  },
  'a list of 8 MiB': {
    text: () => `${ONE}    tags: [${'a,'.repeat(4 * MIB)}]\n`,
    refusal: /^4: a list or mapping has more than 50,000/,
  },
  'a list of 8 MiB without values': {
    text: () => `services:\n${'-\n'.repeat(4 * MIB)}`,
    refusal: /^3000001: more than 3,000,000 lines/,
  },
  'a mapping of 8 MiB': {
    text: () => `${ONE}    labels: ${keys(100_000).replaceAll('v', 'v'.repeat(75))}\n`,
    refusal: /^4: a list or mapping has more than 50,000/,
  },
  'a million brackets': { text: () => `\nservices: ${'['.repeat(MIB)}`, refusal: /^2: more than 100 levels/ },
  'aliases that nest': {
    text: () => levels('[a]', 5_000, (alias) => `[${alias}]`),
    refusal: /^100: more than 100 levels/,
  },
  'merge keys that double': {
    text: () => levels('{ a: b }', 40, (alias) => `{ <<: [${alias}, ${alias}] }`),
    refusal: /^19: a value expands/,
  },
  'a wide mapping merged into many services': {
    text: () => `x-a: &a ${keys(1_000)}\n${services(1_000, ', <<: *a')}`,
    refusal: /^752: anchors or defaults copy more than 750,000 keys/,
  },
  'many headers shared by many services': {
    text: () => `x-a: &a ${keys(1_000)}\n${services(1_000, ', headers: *a')}`,
    refusal: /^754: anchors or defaults copy/,
  },
  'many default headers for many services': {
    text: () => `\ndefaults: { headers: ${keys(1_000)} }\n${services(10_000)}`,
    refusal: /^2: anchors or defaults copy/,
  },
  'long default tools for many services': {
    text: () => `\ndefaults: { tools: [{ name: t, description: ${'t'.repeat(500_000)} }] }\n${services(10_000)}`,
    refusal: /^2: the file expands to more than 256 MiB/,
  },
}

/** As `import` writes them. */
const tools = (service: number): string =>
  times(
    10,
    (at) => `      - name: tool_${at}
        description: Finds the rows of table ${service} that match a query, and returns ${at} columns of each.
        inputSchema:
          type: object
          properties:
            query:
              type: string
              description: What to look for
            limit:
              type: integer
              default: 10
          required:
            - query
`,
  )

export const ORDINARY = {
  'anchors and shared tools': (count: number): string =>
    `x-base: &base\n    interval: 30s\n    tags: [a, b]\n    tools:\n${tools(0)}defaults: { labels: { env: prod } }\n` +
    services(count, ', <<: *base'),
  'ten imported tools each': (count: number): string =>
    `services:\n${times(count, (at) => `  - name: s${at}\n    protocol: mcp\n    transport: stdio\n    tools:\n${tools(at)}`)}`,
}
