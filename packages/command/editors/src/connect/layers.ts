/** Finds and reads the files of an editor, as its `layers` describe them. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readTextFile } from '@rollcall/identity/node'
import { EDITORS, type EditorName, type Layer } from '@rollcall/known-editors'
import { isJsonObject, type JsonObject, jsonProblem, objectAt } from '@rollcall/protocol'
import { type Environment, UsageError } from '@rollcall/terminal'
import { hasNoValue, parseJson, parseToml, textOf } from '../import/syntax.ts'
import { machineOf } from '../machine.ts'

export interface Installation {
  readonly editor: EditorName
  /** The absolute path of the file with our entries. */
  readonly file: string
  readonly environment: Environment
  readonly workingFolder: string
  /** Takes the place of the administrator's folder. */
  readonly systemFolder?: string
}

/** A layer as the editor finds it in one project. */
export interface Found {
  readonly layer: Layer
  readonly path: string
  /** The project, if the layer counts for no other. */
  readonly folder: string | undefined
  readonly content: JsonObject
}

export class EditorFiles {
  /** Why a file could not be read, by its path. Such a file counts as empty. */
  readonly unreadable = new Map<string, string>()
  readonly #installation: Installation
  readonly #contents = new Map<string, JsonObject>()
  readonly #own: string
  /** Our entries are in a file that counts only for the working directory. */
  readonly #isOfProject: boolean

  constructor(installation: Installation) {
    const { editor, file, environment, workingFolder } = installation
    this.#installation = installation
    this.#isOfProject = EDITORS[editor].layers
      .filter((layer) => layer.in === 'project' || layer.in === 'parents')
      .some((layer) => foldersOf(layer, workingFolder).some((folder) => join(folder, layer.file ?? '') === file))
    this.#own = this.#isOfProject ? resolve(EDITORS[editor].ownFile(machineOf(environment))) : file
  }

  /** The projects that the editor remembers. People run this command in the folder of its installation, and not in those. */
  get otherProjects(): readonly string[] {
    if (this.#isOfProject && this.#own !== this.#installation.file) return []
    return [...this.#projects.keys()].filter((folder) => existsSync(folder))
  }

  /** Returns the layers that exist for an editor that starts in this folder, in the same order. */
  find(layers: readonly Layer[], start: string): readonly Found[] {
    return layers.flatMap((layer): readonly Found[] => {
      if (layer.isPerProject) {
        const folder = projectOf(start)
        return [{ layer, path: this.#own, folder, content: this.#projects.get(folder) ?? {} }]
      }
      return this.#placesOf(layer, start)
        .filter(({ path }) => existsSync(path) && (layer.in === 'own' || path !== this.#own))
        .map((place) => ({ layer, ...place, content: this.contentOf(place.path) }))
    })
  }

  contentOf(path: string): JsonObject {
    const content = this.#contents.get(path) ?? this.#read(path)
    this.#contents.set(path, content)
    return content
  }

  get #projects(): ReadonlyMap<string, JsonObject> {
    const projects = existsSync(this.#own) ? objectAt(this.contentOf(this.#own), 'projects') : {}
    return new Map(Object.entries(projects).map(([folder, settings]) => [resolve(folder), objectAt(settings)]))
  }

  #placesOf(layer: Layer, start: string): readonly Pick<Found, 'path' | 'folder'>[] {
    const { editor, environment, systemFolder } = this.#installation
    const { file, variable } = layer
    const forAll = (path: string) => [{ path: resolve(path), folder: undefined }]
    const named = variable && environment[variable]
    if (named) return forAll(named)
    if (layer.in === 'own') return forAll(this.#own)
    if (file === undefined) return []
    if (layer.in === 'settings') return forAll(join(settingsFolderOf(editor, environment), file))
    if (layer.in === 'system') return forAll(join(systemFolder ?? systemFolderOf(editor), file))
    const remembered = this.#projects.get(start) ?? this.#projects.get(projectOf(start)) ?? {}
    if (EDITORS[editor].ignoresProject?.(remembered)) return []
    return foldersOf(layer, start).map((folder) => ({ path: join(folder, file), folder }))
  }

  #read(path: string): JsonObject {
    const { editor } = this.#installation
    try {
      const text = textOf(path)
      if (EDITORS[editor].format === 'toml') return objectAt(parseToml(text, path))
      if (hasNoValue(text)) return {}
      const problem = EDITORS[editor].format === 'strict-json' && jsonProblem(text)
      if (problem) throw new UsageError(`${path}: invalid JSON: ${problem}`)
      const content = parseJson(text, path)
      if (isJsonObject(content)) return content
      throw new UsageError(`${path}: expected an object`)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      this.unreadable.set(path, error.message)
      return {}
    }
  }
}

const settingsFolderOf = (editor: EditorName, environment: Environment): string => {
  const machine = machineOf(environment)
  return EDITORS[editor].settingsFolder?.(machine) ?? dirname(EDITORS[editor].ownFile(machine))
}

const systemFolderOf = (editor: EditorName): string => {
  const { platform } = process
  return EDITORS[editor].system?.[platform === 'win32' || platform === 'darwin' ? platform : 'linux'] ?? ''
}

const upFrom = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...upFrom(dirname(folder))]

/** Outside a repository, that is the folder itself. */
const topOf = (start: string): string => upFrom(start).find((folder) => existsSync(join(folder, '.git'))) ?? start

const foldersOf = (layer: Layer, start: string): readonly string[] => {
  const all = upFrom(start)
  return layer.in === 'parents' ? all : all.slice(0, all.indexOf(topOf(start)) + 1)
}

/** Returns the folder under which an editor remembers a project. All work trees of a repository share the first one. */
const projectOf = (start: string): string => {
  const top = topOf(start)
  const git = join(top, '.git')
  if (!existsSync(git) || !statSync(git).isFile()) return top
  const [, first] = /^gitdir: (.*)\/\.git\/worktrees\//.exec(readTextFile(git)) ?? []
  return first === undefined ? top : resolve(top, first)
}
