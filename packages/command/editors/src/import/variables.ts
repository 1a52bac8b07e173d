/** Replaces the references in a file as its program does. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Syntax } from '@rollcall/known-editors'
import { type Environment, homeOf } from '@rollcall/terminal'
import { readLargeText } from '@rollcall/watcher/file'

const BRACES = String.raw`\$\{(?:(?<scope>\w+):(?!-))?(?<name>[\w.-]+|/|(?<=:)[^{}]+?)(?::-(?<fallback>[^{}]*))?\}`
const REFERENCES: Record<Syntax, RegExp | undefined> = {
  none: undefined,
  braces: new RegExp(BRACES, 'g'),
  shell: new RegExp(String.raw`${BRACES}|\$(?<bare>[A-Za-z_]\w*)`, 'g'),
  'bare-braces': /\{(?<scope>env|file):(?<name>[^{}]+)\}/g,
}
const ONLY_REFERENCE = /^(?:\$?\{env:(\w+)\}|\$\{(\w+)\})$/

interface Scope {
  readonly syntax: Syntax
  /** Variables that a watcher has as well. */
  readonly environment: Environment
  /** Variables that only the program has. They win. */
  readonly own?: Environment
  /** Start of relative paths. */
  readonly folder?: string
}

export class Variables {
  /** For formats without references. */
  static readonly NONE = new Variables({ syntax: 'none', environment: {} })
  readonly #scope: Scope

  constructor(scope: Scope) {
    this.#scope = scope
  }

  with(own: Environment, syntax: Syntax = this.#scope.syntax): Variables {
    return new Variables({ ...this.#scope, syntax, own: { ...this.#scope.own, ...own } })
  }

  /** Returns the text as the program would use it, or undefined if only the program knows a part. */
  resolved(text: string): string | undefined {
    const pattern = REFERENCES[this.#scope.syntax]
    let isWhole = true
    const replace = (all: string, ...rest: unknown[]): string => {
      const { scope, name = '', fallback, bare } = rest.at(-1) as Environment
      // A dollar sign without braces may be part of a password.
      if (bare !== undefined) return this.#valueOf(bare) ?? all
      const value = scope === 'file' ? this.#textOf(name) : this.#valueOf(name, scope)
      const part = fallback === undefined ? value : value || fallback
      isWhole &&= part !== undefined
      return part ?? ''
    }
    const value = pattern === undefined ? text : text.replace(pattern, replace)
    return isWhole ? value : undefined
  }

  /** Returns the name of the variable if the text is nothing else, and a watcher can read that variable. */
  nameIn(text: string): string | undefined {
    const { syntax, own = {} } = this.#scope
    const [, scoped, braced] = ONLY_REFERENCE.exec(text) ?? []
    const bare = syntax === 'shell' ? /^\$([A-Z_][A-Z\d_]*)$/.exec(text)?.[1] : undefined
    const name = scoped ?? braced ?? bare
    return name === undefined || Object.hasOwn(own, name) ? undefined : name
  }

  #valueOf(name: string, scope = 'env'): string | undefined {
    const { own = {}, environment } = this.#scope
    const key = scope === 'env' ? name : `${scope}:${name}`
    return [own, environment].find((table) => Object.hasOwn(table, key))?.[key]
  }

  #textOf(path: string): string | undefined {
    const { folder = '', environment } = this.#scope
    return textIfReadable(resolve(folder, withHome(path, environment)))?.trim()
  }
}

export const withHome = (path: string, environment: Environment): string =>
  path.replace(/^~(?=$|[\\/])/, () => homeOf(environment))

/** Callers report what they leave out for lack of the file. */
export const textIfReadable = (path: string): string | undefined => {
  try {
    return statSync(path).isFile() ? readLargeText(path) : undefined
  } catch {
    return undefined
  }
}
