/**
 * Makes a file of the bundle take Node's own modules without `import`. An import reads every export of such a module, and many of those
 * load further parts of Node: that of `node:http` loads all of `fetch`. That took a fifth of the time of a short command.
 */

const IMPORT = /import\s*(?:\*\s*as\s+(\w+)|(\w+)?\s*,?\s*(\{[\w\s,$]*\})?)\s*from\s*("node:[\w/]+");/g

export const withLazyBuiltins = (code: string): string => {
  // Imports take effect before the first statement of a file, wherever they stand.
  const declarations: string[] = []
  const rest = code.replace(IMPORT, (_, all?: string, whole?: string, names?: string, id?: string) => {
    for (const binding of [all, whole, names?.replace(/\sas\s/g, ':')])
      if (binding !== undefined) declarations.push(`const ${binding}=globalThis.process.getBuiltinModule(${id});`)
    return ''
  })
  return declarations.join('') + rest
}
