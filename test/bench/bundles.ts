/** Builds the checkout and releases as the bundles that users install. */
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { repoRoot } from '../../scripts/repo.ts'
import { buildRelease, bundleTree } from '../releases/build-release.ts'
import { RELEASE } from '../releases/release.ts'

/** Takes the version of the latest release, or any commit. */
const commitOf = (text: string): string => (text === RELEASE.version ? RELEASE.commit : text)

/** Bundles a built tree, and returns the command. */
const bundle = async (root: string, target: string): Promise<string> => {
  await bundleTree(root, target)
  await symlink(join(root, 'node_modules'), join(target, 'node_modules'))
  return join(target, 'bin/rollcall.js')
}

/** Calls `work` with the command of a release or commit, and with its built tree. `.` means the checkout. */
export const withBundle = async <T>(
  version: string,
  work: (command: string, root: string) => Promise<T>,
): Promise<T> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-bundle-'))
  try {
    const source = version === '.' ? repoRoot : join(folder, 'source')
    if (source !== repoRoot) await buildRelease(commitOf(version), source)
    return await work(await bundle(source, join(folder, 'bundle')), source)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

export const withBothBundles = <T>(
  version: string,
  work: (released: string, checkout: string) => Promise<T>,
): Promise<T> => withBundle(version, (released) => withBundle('.', (checkout) => work(released, checkout)))

/** A built tree whose packages a benchmark runs. */
export interface Side {
  readonly name: string
  readonly root: string
}

/** The programs of benchmarks that run inside a tree. A release gets those of the checkout, so that both are measured alike. */
const INSIDE = ['test/bench/load/node.ts', 'test/bench/load/stalls.ts']

export const withBothTrees = async <T>(
  version: string,
  work: (sides: readonly [checkout: Side, released: Side]) => Promise<T>,
): Promise<T> => {
  const root = await mkdtemp(join(tmpdir(), 'rollcall-bench-tree-'))
  try {
    await buildRelease(commitOf(version), root)
    for (const path of INSIDE) await cp(join(repoRoot, path), join(root, path))
    return await work([
      { name: 'checkout', root: repoRoot },
      { name: version, root },
    ])
  } finally {
    await rm(root, { recursive: true, force: true })
  }
}
