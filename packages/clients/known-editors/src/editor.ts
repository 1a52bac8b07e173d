/**
 * What rollcall knows about an editor. Each file in `known` describes one, and its name is the one that people type. The dashboard
 * loads these files too, so they get what they need of the machine as arguments.
 */
import type { Json, JsonObject } from './values.ts'

export interface Editor {
  readonly title: string
  /** Other spellings that the command accepts, in lower case and with hyphens. */
  readonly otherNames?: readonly string[]
  /** The name of its table of servers. */
  readonly table: string
  /** The default is JSON with comments and trailing commas. */
  readonly format?: 'toml' | 'strict-json'

  // The entry with a URL, which `connect` and the dashboard show.

  /** Completes "Add it to". */
  readonly file: string
  /** How its file refers to `TOKEN_VARIABLE`. Undefined if it cannot. */
  readonly variable?: string
  /** What starts its login, if it does not do so by itself. NAME stands for the name of the entry. */
  readonly login?: string
  entry(url: string, headers: Headers): object
  /** Returns the members that name its OAuth client. Undefined if its file has none that we know. */
  client?(client: EditorClient, url: string): object
  /** Returns a command line of its own that adds a server. */
  addCommand?(name: string, url: string): string

  // The entry with a program, which `connect --write` adds.

  /** Returns the file with the servers of one person for all projects. */
  ownFile(machine: Machine): string
  /** The default is `{ command, args }`. */
  program?(command: string, args: readonly string[]): JsonObject
  /** The member with the variables of a program. The default is `env`. */
  readonly variablesMember?: string
  /** A setting that our entry needs at the top of a TOML file, and the note that tells the person about it. */
  readonly setting?: { readonly name: string; readonly value: number; readonly note: string }

  // What decides which entry of a name it uses, which `connect --write` and `doctor` check.

  /** The strongest first. */
  readonly layers: readonly Layer[]
  /** It joins the members of all entries of a name. Other editors take the strongest entry as a whole. */
  readonly merges?: true
  /** Returns the folder with the person's other settings. The default is that of `ownFile`. */
  settingsFolder?(machine: Machine): string
  /** The administrator's folder. */
  readonly system?: { readonly linux: string; readonly darwin: string; readonly win32: string }
  /** Lists of servers that turn the others off (`only`) or themselves (`never`), and the places that can have them. */
  readonly switches?: { readonly in: readonly Layer[]; readonly never: readonly string[]; readonly only: string }
  /** Returns true if it reads no file of a project. @param remembered what its own file says about that project. */
  ignoresProject?(remembered: JsonObject): boolean

  // Its files, as `import` reads them.

  readonly signs?: Signs
  readonly spellings?: Spellings
  readonly syntax: Syntax
  /** It loads the first of these that it finds in the project, in the folders above, or in the home directory. */
  readonly envFiles?: readonly string[]
  /** It replaces `~` in a command and its arguments. */
  readonly expandsHome?: true
  /** Why a server has no command, if that is no mistake in this editor. */
  readonly withoutCommand?: string
  /** Returns the headers that an entry has in other members than `headers`. It is asked about the entries of every file. */
  headersIn?(server: JsonObject): JsonObject
  /** Returns the parts of a file, other than its top, in which it keeps a table of servers. */
  holdersIn?(top: JsonObject): readonly (Json | undefined)[]
  /**
   * Finds the servers that it has turned off outside their entries. It is asked about every file, because a copy under another name
   * may be its own.
   * @param read returns the content of another file.
   */
  disabledIn?(place: Place, read: (...path: string[]) => JsonObject, isOwn: boolean): Disabled
  readonly restrictions?: Restrictions
}

/** Undefined if the editor logs in. */
export type Headers = { readonly Authorization: string } | undefined

/** As `GET /v1/login` has it. */
export interface EditorClient {
  readonly client_id?: string | undefined
  readonly port?: number | undefined
}

export interface Machine {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly home: string
  /** `XDG_CONFIG_HOME`, or its default. */
  readonly config: string
  /** `APPDATA`, and undefined outside Windows. */
  readonly roaming: string | undefined
  /** Where programs with windows keep their settings on this system. */
  readonly apps: string
  workingFolder(): string
  exists(path: string): boolean
  join(...parts: string[]): string
}

/** A place at which an editor looks for its servers or for its settings. */
export interface Layer {
  /**
   * `own` is the person's file for all projects, and `settings` the folder of their other files. `project` is each folder from the
   * working directory up to the top of its repository, and `parents` goes on to the root. `system` is the administrator's folder.
   */
  readonly in: 'own' | 'settings' | 'project' | 'parents' | 'system'
  /** Below that folder. */
  readonly file?: string
  /** A variable of the environment that names another file. */
  readonly variable?: string
  /** The layer is the part of the file for one project, in its member `projects`. */
  readonly isPerProject?: true
  /** If it differs from the editor's usual one. */
  readonly table?: string
  /** If this file exists, the editor takes servers from no other. */
  readonly isExclusive?: true
  /** The list of `switches` that makes the editor pass over an entry of this layer. */
  readonly unless?: string
  /** The command that removes an entry. NAME stands for its name. */
  readonly remove?: string
}

/** What tells that a file is of this editor. An earlier sign wins over a later one of any editor. Paths have forward slashes. */
export interface Signs {
  /** Returns true for a table whose entries have a form that only this editor has. */
  entries?(table: string, entries: readonly JsonObject[]): boolean
  /** The name of its table. */
  readonly table?: true
  /** A name of a file that only this editor uses. */
  readonly name?: RegExp
  readonly folder?: RegExp
  /** A name that other programs may use too. */
  readonly commonName?: RegExp
  content?(top: JsonObject): boolean
  /** Its files are in a folder of their own. One directly in a project may be of any editor, so it gets their restrictions too. */
  readonly isDoubtfulInProject?: true
}

/** Names that this editor adds to the usual ones. People copy entries between editors, so those of all editors count in each file. */
export interface Spellings {
  /** Members with the URL, the preferred one first. */
  readonly url?: readonly string[]
  /** Members with a credential. */
  readonly credentials?: readonly string[]
  /** Members that `headersIn` reads. */
  readonly headers?: readonly string[]
  /** Members of an OAuth client with its id, and with its secret. */
  readonly clientId?: readonly string[]
  readonly clientSecret?: readonly string[]
  /** Members that list the variables of the shell which a program gets. */
  readonly passedVariables?: readonly string[]
  /** Members that list the only tools to show. */
  readonly showing?: readonly string[]
  /** Members that list tools to hide. */
  readonly hiding?: readonly string[]
  /** The hidden folders in which it keeps its files for a project, without their dot. */
  readonly folders?: readonly string[]
  /** Variables that stand for the folder of the project. */
  readonly projectVariables?: readonly string[]
}

/**
 * How a file refers to variables.
 * - `braces`: NAME, env:NAME, file:PATH or input:NAME in braces after a dollar sign, with an optional default.
 * - `shell`: also NAME without braces.
 * - `bare-braces`: env:NAME or file:PATH in braces alone.
 */
export type Syntax = 'none' | 'braces' | 'shell' | 'bare-braces'

/** One table of servers that is imported. */
export interface Place {
  readonly top: JsonObject
  /** Absolute. */
  readonly file: string
  /** The file of which it is a copy, or else itself. */
  readonly original: string
  readonly workspace: string
  /** The member of `projects` that holds the table. */
  readonly project: JsonObject | undefined
  readonly machine: Machine
}

/** Returns why the editor does not use a server. */
export type Disabled = (name: string) => string | undefined

/** The tools that an editor forbids outside the entry of their server. */
export interface Restrictions {
  files(place: Place, tomlFilesIn: (folder: string) => readonly string[]): readonly string[]
  /** Returns the files that count when the editor of a table is not certain. */
  filesInDoubt?(place: Place): readonly string[]
  readonly apply: Rules
}

/** Applies the rules of one file to a server. */
export type Rules = (draft: Restricted, settings: JsonObject, file: string) => void

/** A server while it is imported. */
export interface Restricted {
  readonly name: string
  readonly hidden: ((tool: string) => boolean)[]
  /** Why none of its tools may be offered. */
  withheld: string | undefined
  /** Offers none of its tools, because of a rule that rollcall cannot apply. */
  withhold(rule: string, where: string): void
}
