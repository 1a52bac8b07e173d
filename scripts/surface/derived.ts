/** Lists the members of interfaces that derive from the schemas of answers. No pattern finds those, so the compiler writes them out. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { repoRoot } from '../repo.ts'

const COMPILER = join(repoRoot, 'node_modules/typescript/bin/tsc')

/** Returns names such as `Entity.state`. @param declarations a file that the build has written. */
export const derivedMembers = (declarations: string, interfaces: readonly string[]): string[] => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-surface-'))
  try {
    const lines = [
      `import type * as types from ${JSON.stringify(declarations.replace(/\.d\.ts$/, '.js'))}`,
      'declare const membersOf: <T>() => { -readonly [Key in keyof T as string extends Key ? never : Key]-?: 0 }',
      ...interfaces.map((name) => `export const ${name} = membersOf<types.${name}>()`),
    ]
    writeFileSync(join(folder, 'members.mts'), lines.join('\n'))
    const options = ['--declaration', '--emitDeclarationOnly', '--noCheck', '--module', 'nodenext']
    execFileSync(process.execPath, [COMPILER, ...options, 'members.mts'], { cwd: folder })
    const written = readFileSync(join(folder, 'members.d.mts'), 'utf8')
    return [...written.matchAll(/const (\w+): \{([^}]*)\}/g)].flatMap(([, name, body = '']) =>
      [...body.matchAll(/(\w+): 0/g)].map(([, member]) => `${name}.${member}`),
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
}
