/** Loads a sentence encoder, and checks that it is one. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { Tokenizer } from '@huggingface/tokenizers'
import { ModelError } from '../model-error.ts'
import { EXPECTED, MODEL_FILES, type ModelFile, nameIn } from '../model-files.ts'
import { cosine, quantized, type Vector } from './vector.ts'

export interface Model {
  readonly dimensions: number
  encode(text: string, tokensMax: number): Promise<Vector>
  /** About 0 for unrelated texts and 1 for equal ones, whatever the model. */
  readonly similarityOf: (cosine: number) => number
}

/** What we use of `onnxruntime-node`, which is not installed when this is compiled. */
interface Runtime {
  readonly InferenceSession: { create(path: string, options: object): Promise<Session> }
  readonly Tensor: new (type: 'int64', data: BigInt64Array, dims: readonly number[]) => object
}

interface Session {
  readonly inputNames: readonly string[]
  readonly outputNames: readonly string[]
  run(inputs: Record<string, object>): Promise<Record<string, Output>>
}

interface Output {
  readonly data: Float32Array
  readonly dims: readonly number[]
}

/** The value that each input has for a token. */
const INPUTS: ReadonlyMap<string, (id: number) => bigint> = new Map([
  ['input_ids', (id: number) => BigInt(id)],
  ['attention_mask', () => 1n],
  ['token_type_ids', () => 0n],
])
const OUTPUTS = ['sentence_embedding', 'last_hidden_state', 'token_embeddings']

/** A second thread saves a third of the time of a long query. It must sleep between texts, because the node needs the cores too. */
const SESSION_OPTIONS = {
  intraOpNumThreads: Math.min(2, availableParallelism()),
  interOpNumThreads: 1,
  extra: { session: { intra_op: { allow_spinning: '0' } } },
} as const

/** Pairs of one meaning. No pair has to do with another. */
const PROBES = [
  ['Will it rain tomorrow?', 'Returns the weather forecast for a city.'],
  ['charge the credit card', 'Makes a payment from a bank account.'],
  ['play some jazz', 'Starts a song in the music library.'],
  ['say this in French', 'Translates text into another language.'],
] as const
const PROBE_TOKENS_MAX = 32
/** The least similarity of these pairs. It is low, because a model may have been made for another language. */
const PAIRS_MIN = 0.1

const attempt = async <T>(problem: string, work: () => T | Promise<T>): Promise<T> => {
  try {
    return await work()
  } catch (error) {
    throw error instanceof ModelError ? error : new ModelError(problem, error)
  }
}

const readJson = async (folder: string, file: ModelFile): Promise<Record<string, unknown>> => {
  const name = nameIn(folder, file)
  if (name === undefined) return {}
  // Unlike a Buffer, the decoder drops a byte order mark.
  return attempt(`${name} is damaged: it is not JSON`, () =>
    JSON.parse(new TextDecoder().decode(readFileSync(join(folder, name)))),
  )
}

/** @throws ModelError */
export const loadModel = async (runtime: string, folder: string): Promise<Model> => {
  const { InferenceSession, Tensor } = await attempt<Runtime>(
    'onnxruntime-node does not run on this system; see the log',
    () => createRequire(import.meta.url)(runtime),
  )
  const tokenizer = await attempt(
    'tokenizer.json is damaged, or of an unknown kind',
    async () =>
      new Tokenizer(await readJson(folder, MODEL_FILES.tokenizer), await readJson(folder, MODEL_FILES.tokenizerConfig)),
  )
  const takesFirstToken = (await readJson(folder, MODEL_FILES.pooling)).pooling_mode_cls_token === true
  const weights = nameIn(folder, MODEL_FILES.weights) as string
  const session = await attempt(
    `${weights} is damaged, or keeps its weights in other files; copy it again, or choose another model`,
    () => InferenceSession.create(join(folder, weights), SESSION_OPTIONS),
  )
  const { inputNames, outputNames } = session
  const output = OUTPUTS.find((name) => outputNames.includes(name))
  if (output === undefined || !inputNames.every((name) => INPUTS.has(name)))
    throw new ModelError(
      `the model is of another kind: it takes ${inputNames.slice(0, 4).join(', ')} and returns ${outputNames[0]}; ${EXPECTED}`,
    )
  const inputs = [...INPUTS].filter(([name]) => inputNames.includes(name))

  // Texts go in one by one. In a batch, the rounding of an 8-bit model would make a vector depend on its neighbors.
  const encode = async (text: string, tokensMax: number): Promise<Vector> => {
    const all: number[] = tokenizer.encode(text).ids
    // The last token marks the end.
    const ids = all.length > tokensMax ? all.toSpliced(tokensMax - 1, all.length - tokensMax) : all
    const tensors = inputs.map(([name, value]) => [
      name,
      new Tensor('int64', BigInt64Array.from(ids, value), [1, ids.length]),
    ])
    return pooled((await session.run(Object.fromEntries(tensors)))[output] as Output, takesFirstToken)
  }
  return attempt(`the model cannot read what its tokenizer gives it; ${EXPECTED}`, () => calibrated(encode))
}

/** Adds up the rows, of which there is one for each token or one for the whole text. */
const pooled = ({ data, dims }: Output, takesFirstToken: boolean): Vector => {
  const sum = data.slice(0, dims.at(-1))
  for (let row = sum.length; !takesFirstToken && row < data.length; row += sum.length)
    for (let at = 0; at < sum.length; at++) sum[at] = (sum[at] as number) + (data[row + at] as number)
  return quantized(sum)
}

/** Unrelated texts have a cosine near 0 in some models and above 0.7 in others, and the rule for `weak` needs one scale. */
const calibrated = async (encode: Model['encode']): Promise<Model> => {
  const side = (at: 0 | 1): Promise<Vector[]> => Promise.all(PROBES.map((pair) => encode(pair[at], PROBE_TOKENS_MAX)))
  const [queries, tools] = [await side(0), await side(1)]
  const meanOf = (isPair: boolean): number => {
    const all = queries.flatMap((query, a) =>
      tools.flatMap((tool, b) => ((a === b) === isPair ? cosine(query, tool) : [])),
    )
    return all.reduce((sum, value) => sum + value, 0) / all.length
  }
  const unrelated = meanOf(false)
  const scaled = (value: number): number => (value - unrelated) / (1 - unrelated)
  if (!(scaled(meanOf(true)) >= PAIRS_MIN))
    throw new ModelError(
      `the model does not tell related sentences from others, so it is damaged or of another kind; ${EXPECTED}`,
    )
  return { dimensions: queries[0]?.numbers.length ?? 0, encode, similarityOf: scaled }
}
