/** The files of a model. A folder has them under the same names as a repository at Hugging Face. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { join } from 'node:path'
import { ModelError } from './model-error.ts'

/** Of each file, the first name that exists counts. Weights of 8 bits come first, because they take a quarter of the memory. */
export const MODEL_FILES = {
  tokenizer: { names: ['tokenizer.json'], isRequired: true },
  tokenizerConfig: { names: ['tokenizer_config.json'], isRequired: false },
  pooling: { names: ['1_Pooling/config.json'], isRequired: false },
  weights: {
    names: ['onnx/model_quantized.onnx', 'onnx/model.onnx', 'model_quantized.onnx', 'model.onnx'],
    isRequired: true,
  },
} as const

export type ModelFile = (typeof MODEL_FILES)[keyof typeof MODEL_FILES]

export const EXPECTED = 'expected a sentence encoder in ONNX, such as Xenova/all-MiniLM-L6-v2'

/** Returns the name that a file has in this folder. @throws ModelError if a required one is missing. */
export const nameIn = (folder: string, { names, isRequired }: ModelFile): string | undefined => {
  const name = names.find((one) => existsSync(join(folder, one)))
  if (name === undefined && isRequired)
    throw new ModelError(`the folder has no ${names.join(' or ')}; ${EXPECTED}`, folder)
  return name
}

/** Equal for a downloaded model and for a copy of it in any folder. */
export const fingerprintOf = async (folder: string): Promise<string> => {
  const hash = createHash('sha256')
  for (const name of Object.values(MODEL_FILES).flatMap((file) => nameIn(folder, file) ?? []))
    for await (const bytes of createReadStream(join(folder, name))) hash.update(bytes)
  return hash.digest('hex').slice(0, 12)
}
