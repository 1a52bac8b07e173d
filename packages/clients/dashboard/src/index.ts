/**
 * Lists the files of the dashboard by URL path. The browser loads them as they are: `tsc` compiles the modules, and an import
 * map in the page resolves the libraries.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'

export interface DashboardFile {
  readonly path: string
  readonly text: string
}

/** Modules that the import map names, by the specifier that the compiled code imports. */
const VENDOR = {
  preact: '/dashboard/preact.js',
  'preact/hooks': '/dashboard/preact-hooks.js',
  'preact/jsx-runtime': '/dashboard/preact-jsx-runtime.js',
  '@rollcall/protocol/revealed': '/dashboard/revealed-parts.js',
  '@rollcall/utils/call-words': '/dashboard/call-words.js',
  '@rollcall/utils/service-use': '/dashboard/service-use-words.js',
  '@rollcall/utils/under-parents': '/dashboard/under-parents.js',
  'eventsource-parser': '/dashboard/eventsource-parser.js',
  oauth4webapi: '/dashboard/oauth4webapi.js',
} as const

/** These have too many modules to be served one by one. The page loads the client only with its first call. */
const BUNDLED = {
  '@rollcall/client/calls': '/dashboard/call-client.js',
  '@rollcall/known-editors': '/dashboard/editors.js',
} as const

/** Only a checkout runs this, which has the tools for development. The installed program has the result. */
const bundle = (specifier: string): string => {
  const { buildSync } = createRequire(import.meta.url)('esbuild')
  const entryPoints = [fileURLToPath(import.meta.resolve(specifier))]
  const { outputFiles } = buildSync({ entryPoints, bundle: true, format: 'esm', minify: true, write: false })
  return outputFiles[0].text
}

const bundledFile = ([specifier, path]: readonly [string, string]): DashboardFile => {
  let text: string | undefined
  return {
    path,
    get text() {
      text ??= bundle(specifier)
      return text
    },
  }
}

/** The modules that the parser of events imports from its own folder. No module of ours may have these names. */
const PARSER_PARTS = ['errors.js', 'parse.js']

const app = new URL('../dist/app/', import.meta.url)
const assets = new URL('../assets/', import.meta.url)

/** @throws Error if the package was not built. */
export const loadDashboard = (): {
  readonly page: string
  readonly importMap: string
  readonly files: DashboardFile[]
} => {
  if (!existsSync(app)) throw new Error('the dashboard is not built; run `npm run build`')
  const importMap = JSON.stringify({ imports: { ...VENDOR, ...BUNDLED } })
  const modules = readdirSync(app).filter((name) => name.endsWith('.js'))
  // Only a login needs that library.
  const libraries = Object.values(VENDOR).filter((path) => path !== VENDOR.oauth4webapi)
  const parserParts = PARSER_PARTS.map((name) => ({
    path: `/dashboard/${name}`,
    text: withoutSourceMap(new URL(name, import.meta.resolve('eventsource-parser'))),
  }))
  const preloads = [
    ...libraries,
    BUNDLED['@rollcall/known-editors'],
    ...parserParts.map(({ path }) => path),
    ...modules.map((name) => `/dashboard/${name}`),
  ]
  const page = readFileSync(new URL('index.html', assets), 'utf8')
    .replace('{}', importMap)
    .replace('<!-- preloads -->', preloads.map((path) => `<link rel="modulepreload" href="${path}">`).join('\n    '))
  return {
    page,
    importMap,
    files: [
      ...['style.css', 'login.css', 'services.css', 'tools.css', 'alerts.css', 'admin.css', 'icon.svg'].map((name) => ({
        path: `/dashboard/${name}`,
        text: readFileSync(new URL(name, assets), 'utf8'),
      })),
      ...modules.map((name) => ({ path: `/dashboard/${name}`, text: withoutSourceMap(new URL(name, app)) })),
      ...parserParts,
      ...Object.entries(BUNDLED).map(bundledFile),
      ...Object.entries(VENDOR).map(([specifier, path]) => ({
        path,
        text: withoutSourceMap(new URL(import.meta.resolve(specifier))),
      })),
    ],
  }
}

const withoutSourceMap = (url: URL): string => readFileSync(url, 'utf8').replace(/^\/\/# sourceMappingURL=.*$/m, '')
