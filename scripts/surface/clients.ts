/** Lists the exports of the JavaScript and the Python client. */

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { derivedMembers } from './derived.ts'

const read = (path: string): string => readFileSync(path, 'utf8')

/** Lists values and methods of the loaded entries of the package in `folder`, and types as their source declares them. */
export const javascriptSurface = async (folder: string, published?: readonly string[]): Promise<string[]> => {
  const entries: Record<string, Record<string, string>> = JSON.parse(read(join(folder, 'package.json'))).exports
  const names: string[] = []
  for (const [entry, { '@rollcall/source': source = '' }] of Object.entries(entries)) {
    if (published?.includes(entry) === false) continue
    const file = join(folder, source)
    for (const [name, value] of Object.entries(await import(pathToFileURL(file).href))) {
      names.push(`client ${entry} ${name}`)
      const methods = Object.getOwnPropertyNames(Object(value).prototype ?? {}).filter((one) => one !== 'constructor')
      names.push(...methods.map((method) => `client member ${name}.${method}`))
    }
    names.push(...typeNames(file, entry))
  }
  return names
}

/** Types do not exist at run time. The formatter gives their declarations one layout, so patterns find them. */
const typeNames = (file: string, entry: string, only?: readonly string[]): string[] => {
  const text = read(file)
  const isExported = (name: string): boolean => only?.includes(name) ?? true
  const declared = [...text.matchAll(/^export (?:interface|type) (\w+)/gm)].map(([, name = '']) => name)
  const members = [...text.matchAll(/^export (?:interface|class) (\w+).*\{\n([\s\S]*?)^\}/gm)]
    .filter(([, name = '']) => isExported(name))
    .flatMap(([, name, body = '']) =>
      [...body.matchAll(/^ {2}readonly (\w+)/gm)].map(([, member]) => `client member ${name}.${member}`),
    )
  const interfaces = [...text.matchAll(/^export interface (\w+)/gm)].map(([, name = '']) => name).filter(isExported)
  if (text.includes("'@rollcall/answers'") && interfaces.length > 0) {
    const built = file.replace(/src([\\/][^\\/]+)\.ts$/, 'dist$1.d.ts')
    members.push(...derivedMembers(built, interfaces).map((member) => `client member ${member}`))
  }
  const passedOn = [...text.matchAll(/^export (?:type )?(?:\*|\{([^}]*)\}) from '(.+)'/gm)].flatMap(
    ([, list, from = '']) => {
      const listed = list?.split(',').flatMap((item) => /\w+$/.exec(item.trim()) ?? [])
      if (from.startsWith('.')) return typeNames(join(dirname(file), from), entry, listed ?? only)
      return (listed ?? []).filter(isExported).map((name) => `client ${entry} ${name}`)
    },
  )
  return [...declared.filter(isExported).map((name) => `client ${entry} ${name}`), ...members, ...passedOn]
}

/** Lists the exported classes of the package in `folder`, their public methods, and the parameters of these. */
export const pythonSurface = (folder: string): string[] =>
  [...read(join(folder, '__init__.py')).matchAll(/^from \.(\w+) import (\w+)$/gm)].flatMap(([, module, name]) => {
    const pattern = new RegExp(`^class ${name}\\b.*\\n((?:(?: .*)?\\n)*)`, 'm')
    const body = pattern.exec(read(join(folder, `${module}.py`)))?.[1] ?? ''
    const methods = [...body.matchAll(/^ {4}(?:async )?def ((?!_[a-z])\w+)\(([\s\S]*?)\) ->/gm)]
    return [
      `python ${name}`,
      ...methods.flatMap(([, method, parameters = '']) => [
        `python ${name}.${method}`,
        ...[...parameters.matchAll(/\b([a-z]\w*): /g)].map(([, parameter]) => `python ${name}.${method}(${parameter})`),
      ]),
    ]
  })
