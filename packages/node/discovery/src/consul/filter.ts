/** Consul's `filter` expressions, such as `Service.Meta.env == prod and "eu" in Service.Tags`. */
import { fail, foldText, ok, quoteText, type Result } from '@rollcall/protocol'

export type Filter = (entry: unknown) => boolean

/** Each expression is compared with many entries. */
const TOKENS_MAX = 256
const TOKEN = /"(?:[^"\\]|\\.)*"|`[^`]*`|[=!]=|[^\s"`()[\]=!]+|\S/g
const VALUE = /^(?:["`].|[^"`()[\]=!])/s

const words = (text: string, prefix = ''): readonly string[] => text.split(' ').map((word) => prefix + word)
const NODE = 'ID Node Address Datacenter TaggedAddresses'
const SERVICE = 'ID Kind Tags Address Port Meta Weights.Passing Weights.Warning EnableTagOverride'
const CHECK = 'Node CheckID Name Status Notes Output ServiceID ServiceName ServiceTags Type'

/** The members that an expression may name, by kind of entry. */
export const SELECTORS = {
  node: words(`${NODE} Meta`),
  check: words(CHECK),
  catalog: [...words(`${NODE} NodeMeta`), ...words(`Name ${SERVICE}`, 'Service')],
  health: [...words(`${NODE} Meta`, 'Node.'), ...words(`Service ${SERVICE}`, 'Service.'), ...words(CHECK, 'Checks.')],
} as const

/** Members whose keys are free. */
const MAP = /^(.*?(?:Meta|TaggedAddresses))\.(.+)$/s

export const parseFilter = (text: string, selectors: readonly string[]): Result<Filter> => {
  const tokens = text.match(TOKEN) ?? []
  if (tokens.length > TOKENS_MAX) return fail('malformed', `invalid filter: expected at most ${TOKENS_MAX} words`)
  const parser = new Parser(tokens, selectors)
  const filter = parser.whole()
  return parser.problem === undefined ? ok(filter) : fail('malformed', `invalid filter: ${parser.problem}`)
}

class Parser {
  /** The first problem. The rest of the expression is then skipped. */
  problem: string | undefined
  readonly #tokens: string[]
  readonly #selectors: readonly string[]

  constructor(tokens: string[], selectors: readonly string[]) {
    this.#tokens = tokens
    this.#selectors = selectors
  }

  whole(): Filter {
    const filter = this.#or()
    if (this.#tokens.length > 0) this.#expected('and, or, or the end')
    return filter
  }

  #or(): Filter {
    const parts = [this.#and()]
    while (this.#take('or')) parts.push(this.#and())
    return (entry) => parts.some((part) => part(entry))
  }

  #and(): Filter {
    const parts = [this.#term()]
    while (this.#take('and')) parts.push(this.#term())
    return (entry) => parts.every((part) => part(entry))
  }

  #term(): Filter {
    if (this.#take('not')) return negated(this.#term(), true)
    if (!this.#take('(')) return this.#match()
    const filter = this.#or()
    if (!this.#take(')')) this.#expected(')')
    return filter
  }

  #match(): Filter {
    const left = this.#operand()
    const isUnequal = this.#take('!=')
    if (isUnequal || this.#take('==')) {
      const [read, wanted] = [this.#reader(left), this.#operand()]
      return negated((entry) => String(read(entry) ?? '') === wanted, isUnequal)
    }
    const isState = this.#take('is')
    const isNot = this.#take('not')
    if (isState && this.#take('empty')) {
      const read = this.#reader(left)
      return negated((entry) => Object.keys(read(entry) ?? '').length === 0, isNot)
    }
    if (!isState && this.#take('in')) return negated(contains(this.#reader(this.#operand()), left), isNot)
    if (!isState && this.#take('contains')) return negated(contains(this.#reader(left), this.#operand()), isNot)
    // A regular expression of a stranger could block the node, so `matches` is missing.
    this.#expected('==, !=, in, contains or is empty')
    return () => false
  }

  /** Reads a value or a selector. */
  #operand(): string {
    const [token = ''] = this.#tokens
    if (!VALUE.test(token)) this.#expected('a selector or a value')
    this.#tokens.shift()
    if (token.startsWith('`')) return token.slice(1, -1)
    if (token.startsWith('"')) return token.slice(1, -1).replace(/\\(.)/g, '$1')
    if (!this.#take('[')) return token
    const key = this.#operand()
    if (!this.#take(']')) this.#expected(']')
    return `${token}.${key}`
  }

  #reader(selector: string): (entry: unknown) => unknown {
    const [, member = selector, key] = MAP.exec(selector) ?? []
    if (!this.#selectors.includes(member))
      this.problem ??= `unknown selector ${quoteText(selector)}: expected one of ${this.#selectors.join(', ')}`
    const path = [...member.split('.'), ...(key === undefined ? [] : [key])]
    return (entry) => path.reduce(memberOf, entry)
  }

  #take(token: string): boolean {
    return this.#tokens[0] === token && this.#tokens.shift() !== undefined
  }

  #expected(what: string): void {
    const [token] = this.#tokens
    this.problem ??= `expected ${what}, got ${token === undefined ? 'the end' : quoteText(token)}`
    this.#tokens.length = 0
  }
}

const memberOf = (value: unknown, key: string): unknown => {
  // An instance has one check.
  const object: unknown = Array.isArray(value) ? value[0] : value
  return typeof object === 'object' && object !== null && Object.hasOwn(object, key)
    ? Reflect.get(object, key)
    : undefined
}

const negated = (filter: Filter, isNegated: boolean): Filter => (isNegated ? (entry) => !filter(entry) : filter)

/** Looks for a tag in a list, a key in a map, or a part of a text. */
const contains =
  (read: (entry: unknown) => unknown, wanted: string): Filter =>
  (entry) => {
    const value = read(entry) ?? ''
    if (Array.isArray(value)) return value.some((tag) => foldText(String(tag)) === foldText(wanted))
    return typeof value === 'object' ? Object.hasOwn(value, wanted) : String(value).includes(wanted)
  }
