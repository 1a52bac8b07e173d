/** Compiles the loops of the search index and of the encoder to WebAssembly. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { repoRoot } from '../repo.ts'

/** Pages of 64 KiB: for the columns and the query of one shard, `MEMORY_END` in its layout. */
const SHARD_PAGES = 176

/** Returns the compiled program as base64. Its data is in memory that starts at 0. */
const compile = (source: string, pages: number, options: readonly string[]): string => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-kernel-'))
  const outFile = join(folder, 'kernel.wasm')
  try {
    execFileSync(process.execPath, [
      join(repoRoot, 'node_modules/assemblyscript/bin/asc.js'),
      join(repoRoot, source),
      ...['-O3', '--enable', 'simd', '--runtime', 'stub', '--noAssert', '--outFile', outFile],
      ...['--initialMemory', String(pages), '--memoryBase', String(pages * 65_536), ...options],
    ])
    return readFileSync(outFile).toString('base64')
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const constant = (name: string, code: string): string => {
  const lines = code.match(/.{1,110}/g)?.map((line) => `  '${line}',\n`)
  return `export const ${name}: string = [\n${lines?.join('')}].join('')\n`
}

const HEAD = '/** Generated from the files in `kernel/`. */'

export const renderEncoderKernel = (): string =>
  [HEAD, constant('PRODUCTS_CODE', compile('packages/node/encoder/kernel/products.ts', 1, []))].join('\n')

export const renderKernel = (): string =>
  [
    HEAD,
    constant(
      'SHARD_CODE',
      compile('packages/registry/search/kernel/shard.ts', SHARD_PAGES, ['--maximumMemory', String(SHARD_PAGES)]),
    ),
    constant('PIECES_CODE', compile('packages/registry/search/kernel/pieces.ts', 1, [])),
  ].join('\n')
