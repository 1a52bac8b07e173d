/**
 * Stages `@rollcall/client`: the compiled modules of the client and of the workspaces it imports, in one folder each. Modules
 * stay separate so that bundlers can drop unused ones.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { folderOfPackage, repoRoot } from '../repo.ts'
import { publishedManifest, rangesOf, readManifest } from './manifest.ts'

type Entries = Readonly<Record<string, { readonly types: string; readonly default: string }>>

const SCOPE = '@rollcall/'
const SPECIFIER = /(?<=\bfrom |\bimport\(|^import )'([^']+)'/gm

const entriesOf = (workspace: string): Entries => readManifest(folderOfPackage(workspace)).exports as Entries

/** `./dist/node.js` of the workspace `client` → `client/node.js` */
const placeOf = (workspace: string, built: string): string => posix.join(workspace, built.replace(/^\.\/dist\//, ''))

interface Library {
  readonly exports: Readonly<Record<string, object>>
  readonly dependencies: Readonly<Record<string, string>>
}

/** Writes the package into the empty folder `target`. */
export const stageLibrary = (target: string): void => {
  const fields = { name: '@rollcall/client', files: ['dist', 'manual'], ...copyLibrary(target) }
  writeFileSync(
    join(target, 'package.json'),
    `${JSON.stringify(publishedManifest('packages/clients/client', fields), null, 2)}\n`,
  )
}

/**
 * Writes the modules into `dist` of `target`, and returns the fields of package.json that they need.
 * @param declarations further files to copy with what they import, such as `watcher/index.d.ts`.
 */
export const copyLibrary = (target: string, declarations: readonly string[] = []): Library => {
  const dependencies = new Set<string>()
  const written = new Set<string>()

  const resolve = (from: string, specifier: string): string | undefined => {
    if (specifier.startsWith('.')) {
      const extension = from.endsWith('.d.ts') ? '.d.ts' : '.js'
      return posix.join(posix.dirname(from), specifier.replace(/\.[jt]s$/, extension))
    }
    const [workspace = '', ...deep] = specifier.replace(SCOPE, '').split('/')
    if (!specifier.startsWith(SCOPE)) return undefined
    const entry = entriesOf(workspace)[['.', ...deep].join('/')]
    if (entry === undefined) throw new Error(`${from} imports ${specifier}, which ${workspace} does not export`)
    return placeOf(workspace, from.endsWith('.d.ts') ? entry.types : entry.default)
  }

  const write = (path: string): void => {
    if (written.has(path)) return
    written.add(path)
    const [workspace = '', ...rest] = path.split('/')
    const built = readFileSync(join(repoRoot, folderOfPackage(workspace), 'dist', ...rest), 'utf8')
    const text = built.replace(SPECIFIER, (quoted, specifier: string) => {
      const module = resolve(path, specifier)
      if (module === undefined) {
        if (!specifier.startsWith('node:')) dependencies.add(packageOf(specifier))
        return quoted
      }
      write(module)
      const relative = posix.relative(posix.dirname(path), module).replace(/\.d\.ts$/, '.js')
      return `'${relative.startsWith('.') ? relative : `./${relative}`}'`
    })
    mkdirSync(join(target, 'dist', dirname(path)), { recursive: true })
    writeFileSync(join(target, 'dist', path), text.replace(/^\/\/# sourceMappingURL=.*\n?/m, ''))
  }

  const exports: Record<string, object> = {}
  for (const [name, entry] of Object.entries(entriesOf('client'))) {
    if (name === './internal') continue
    const [types, code] = [placeOf('client', entry.types), placeOf('client', entry.default)]
    write(types)
    write(code)
    exports[name] = { types: `./dist/${types}`, default: `./dist/${code}` }
  }
  declarations.forEach(write)
  const workspaces = [...new Set([...written].map((path) => folderOfPackage(path.split('/')[0] ?? '')))]
  return { exports, dependencies: rangesOf(dependencies, workspaces) }
}

const packageOf = (specifier: string): string =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/')
