/** Puts this very program into a folder, from which a machine builds the image. So no image needs to be published. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, glob, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { PACKAGE_FOLDER, VERSION } from '@rollcall/terminal'

export interface Image {
  /** It differs for each build of the program, so `docker compose up` sees an upgrade. */
  readonly name: string
  /** The folder of the package to build it from. Undefined for an image that the operator has named. */
  readonly source?: string
}

export const IMAGE_FOLDER = 'image'
const PARTS = ['package.json', 'THIRD-PARTY-LICENSES.txt', 'assets', 'bin', 'dist']

const DOCKERFILE = `FROM node:26-bookworm-slim
ARG NPM_CONFIG_REGISTRY
WORKDIR /app
COPY package.json ./
RUN npm install --omit=dev --ignore-scripts --no-audit --no-fund && npm cache clean --force
COPY . .
# A copy to this machine may have lost the modes of the files. A new volume gets the owner of /data.
RUN chmod -R a+rX ${PARTS.join(' ')} && chmod a+x bin/rollcall.js \\
  && ln -s /app/bin/rollcall.js /usr/local/bin/rollcall && install -d -o node -g node /data
ENV NODE_ENV=production MALLOC_ARENA_MAX=2
USER node
ENTRYPOINT ["rollcall"]
`

export const ownImage = async (): Promise<Image> => {
  const source = await bundle()
  const hash = createHash('sha256').update(DOCKERFILE)
  const files = await Array.fromAsync(glob(['package.json', 'dist/*.js', 'assets/**/*.*'], { cwd: source }))
  for (const file of files.sort()) hash.update(await readFile(join(source, file)))
  return { name: `rollcall:${VERSION}-${hash.digest('hex').slice(0, 12)}`, source }
}

/** An installed command is a bundle. That of a checkout is spread over the workspaces, so the checkout's script bundles it first. */
const bundle = async (): Promise<string> => {
  if (existsSync(join(PACKAGE_FOLDER, 'dist/rollcall.js'))) return PACKAGE_FOLDER
  const checkout = join(PACKAGE_FOLDER, '../../..')
  await promisify(execFile)(process.execPath, ['scripts/bootstrap.mjs', 'scripts/pack/in-place.ts'], { cwd: checkout })
  return join(checkout, 'dist/package')
}

export const writeImage = async (folder: string, { source }: Image): Promise<void> => {
  const target = join(folder, IMAGE_FOLDER)
  await rm(target, { recursive: true, force: true })
  if (source === undefined) return
  for (const part of PARTS) await cp(join(source, part), join(target, part), { recursive: true })
  await writeFile(join(target, 'Dockerfile'), DOCKERFILE)
}
