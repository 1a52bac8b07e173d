/** The search for tools without a node: the index alone, or with the process of the model that ROLLCALL_SEARCH_MODEL names. */
import { join } from 'node:path'
import type { SearchIndex } from '@rollcall/search'
import { EncoderProcess } from '../../packages/node/encoder/src/process/encoder-process.ts'
import { installModel } from '../../packages/node/encoder/test/nodes/support.ts'
import { indexOf, type PublicDocument } from './public-sets.ts'

/** A search is valid until the engine gets other documents. */
export type Engine = (
  documents: readonly PublicDocument[],
) => Promise<(text: string) => Promise<ReturnType<SearchIndex['searchTools']>>>

const chosenModel = async () => {
  if (!process.env.ROLLCALL_SEARCH_MODEL) return undefined
  const model = await installModel(process.env.ROLLCALL_SEARCH_MODEL)
  if ('missing' in model) throw new Error(model.missing)
  return model
}

/** @param signal ends the process of the model. */
export const startEngine = async (vectors: Uint8Array, signal: AbortSignal): Promise<Engine> => {
  const model = await chosenModel()
  const encoder = model && new EncoderProcess(signal, console)
  if (model)
    await encoder?.load({
      ...model,
      vectorFile: join(model.modules, `../vectors-${model.fingerprint}`),
      vectorsMax: 100_000,
    })
  return async (documents) => {
    const index = indexOf(documents, vectors)
    await encoder?.keepOnly(new Map())
    for (const { document } of index.toolLists())
      if (document.tools && !encoder?.has(document.tools)) await encoder?.add(document.tools)
    return async (text) => {
      let encoded = await encoder?.compare(text)
      for (let tries = 0; encoded === 'overloaded' && tries < 10; tries++) encoded = await encoder?.compare(text)
      if (typeof encoded === 'string') throw new Error(`the model is ${encoded}`)
      return index.searchTools({ text, encoded })
    }
  }
}
