/** Finds the runtime, and the folder that `search.model` stands for. */
import { existsSync, statSync } from 'node:fs'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { basename, join, resolve } from 'node:path'
import { type Download, downloadModel } from './download.ts'
import { ModelError } from './model-error.ts'
import { fingerprintOf } from './model-files.ts'

export interface LocatedModel {
  readonly folder: string
  readonly fingerprint: string
}

const HUB_NAME = /^\w[\w.-]*\/\w[\w.-]*$/
const FINGERPRINT_FILE = 'fingerprint'

/** The path of a folder is nobody else's business. */
export const shownNameOf = (setting: string): string => (HUB_NAME.test(setting) ? setting : basename(setting))

/** It has 300 MB, so it is no dependency. Its install script would only add libraries for graphics cards. @throws ModelError */
export const locateRuntime = (): string => {
  try {
    return createRequire(import.meta.url).resolve('onnxruntime-node')
  } catch (error) {
    throw new ModelError(
      'the runtime for models is not installed; run `npm install --ignore-scripts onnxruntime-node` where you installed rollcall (with --global if you used that), or build the image with `--build-arg ONNX_RUNTIME=1`, and restart the node',
      error,
    )
  }
}

/** @param cache the folder for downloads. @throws ModelError */
export const locateModel = async (setting: string, cache: string, download: Download): Promise<LocatedModel> => {
  if (statSync(setting, { throwIfNoEntry: false })?.isDirectory())
    return { folder: resolve(setting), fingerprint: await fingerprintOf(setting) }
  if (!HUB_NAME.test(setting))
    throw new ModelError(
      'it is neither a folder nor a name at Hugging Face, such as Xenova/all-MiniLM-L6-v2',
      resolve(setting),
    )
  const folder = join(cache, setting.replace('/', '--'))
  if (existsSync(folder)) return verified(folder)
  // The folder gets its name when it is complete, so a download that breaks leaves no half of a model.
  const draft = join(cache, 'download')
  await remove(draft)
  try {
    await downloadModel(setting, draft, download)
    const fingerprint = await fingerprintOf(draft)
    await writeFile(join(draft, FINGERPRINT_FILE), fingerprint)
    await rename(draft, folder)
    return { folder, fingerprint }
  } finally {
    await remove(draft)
  }
}

/** Damaged weights mostly still load, and would give bad results in silence. */
const verified = async (folder: string): Promise<LocatedModel> => {
  const [found, saved] = await Promise.allSettled([
    fingerprintOf(folder),
    readFile(join(folder, FINGERPRINT_FILE), 'utf8'),
  ])
  if ('value' in found && 'value' in saved && found.value === saved.value) return { folder, fingerprint: found.value }
  // A file that cannot be read at this moment need not be damaged.
  if ('reason' in found && !(found.reason instanceof ModelError)) throw found.reason
  await remove(folder)
  throw new ModelError('a downloaded file is damaged, so the node will download the model again', folder)
}

const remove = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true })
