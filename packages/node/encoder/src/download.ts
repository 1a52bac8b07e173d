/** Downloads the files of a model from Hugging Face, or from the mirror in HF_ENDPOINT, through the proxy of the node. */
import { createHash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Answer, send } from '@rollcall/outbound'
import { codeOf, ModelError } from './model-error.ts'
import { EXPECTED, MODEL_FILES } from './model-files.ts'

export interface Download {
  readonly signal: AbortSignal
  /** Called with each tenth of a file. */
  readonly onProgress: (text: string) => void
}

/** An ONNX file cannot be larger. */
const FILE_BYTES_MAX = 2 ** 31
const REDIRECTS_MAX = 5
const IDLE_MS = 60_000
/** Progress is reported no more often, so that small files have none. */
const STEP_BYTES_MIN = 2_000_000
/** Hugging Face answers 401 for a model that does not exist. A mirror or a proxy may answer 403. */
const REFUSED = [401, 403]

/** @throws ModelError */
export const downloadModel = async (model: string, folder: string, download: Download): Promise<void> => {
  const hub = (process.env.HF_ENDPOINT || 'https://huggingface.co').replace(/\/+$/, '')
  for (const { names, isRequired } of Object.values(MODEL_FILES)) {
    let code = 404
    for (const name of names)
      if (code === 404) code = await downloadFile(`${hub}/${model}/resolve/main/${name}`, folder, name, download)
    if (REFUSED.includes(code))
      throw new ModelError(
        `there is no folder ${model}, and its download is refused (HTTP ${code}); check that the name is right, that the model is public, and that no proxy forbids it`,
      )
    if (code === 404 && isRequired)
      throw new ModelError(
        `there is no folder ${model}, and no public model of that name with ${names.join(' or ')} (HTTP ${code}); ${EXPECTED}`,
      )
  }
}

/** Returns 200, or the status with which the hub says that it has no such file, or refuses it. */
const downloadFile = async (url: string, folder: string, name: string, download: Download): Promise<number> => {
  try {
    const { answer, sha256 } = await follow(new URL(url), download.signal)
    try {
      if (answer.status === 404 || REFUSED.includes(answer.status)) return answer.status
      if (answer.status !== 200) throw new ModelError(`HTTP ${answer.status}`, answer.via)
      if (answer.headers['content-type']?.startsWith('text/html'))
        throw new ModelError('a web page came in its place, perhaps from a proxy', answer.via)
      const path = join(folder, name)
      await mkdir(dirname(path), { recursive: true })
      const onProgress = (amount: string): void => download.onProgress(`downloading ${name}, ${amount}`)
      await pipeline(checked(answer, sha256, onProgress), createWriteStream(path))
      return 200
    } finally {
      answer.body.destroy()
    }
  } catch (error) {
    const [cause, detail] = error instanceof ModelError ? [error.message, error.detail] : [causeOf(error), error]
    throw new ModelError(`the download of ${name} has failed (${cause}); the node keeps trying`, detail)
  }
}

const causeOf = (error: unknown): string => {
  const code = codeOf(error)
  if (code === 'ENOSPC') return 'the disk of the data directory is full'
  return code.startsWith('UND_ERR') ? 'the connection broke' : code
}

/** The redirect to a large file has its SHA-256. */
const follow = async (first: URL, signal: AbortSignal): Promise<{ answer: Answer; sha256: string | undefined }> => {
  let sha256: string | undefined
  for (let [url, count] = [first, 0]; count <= REDIRECTS_MAX; count++) {
    const answer = await send({ url, signal, idleMs: IDLE_MS })
    const { location, 'x-linked-etag': etag } = answer.headers
    sha256 ??= /[0-9a-f]{64}/.exec(String(etag))?.[0]
    if (location === undefined || Math.floor(answer.status / 100) !== 3) return { answer, sha256 }
    answer.body.destroy()
    url = new URL(location, url)
    if (url.protocol !== 'https:' && url.protocol !== first.protocol) throw new ModelError('a redirect leaves HTTPS')
  }
  throw new ModelError('too many redirects')
}

async function* checked(
  answer: Answer,
  sha256: string | undefined,
  onProgress: Download['onProgress'],
): AsyncGenerator<Buffer> {
  const total = Number(answer.headers['content-length'] ?? 0)
  const hash = createHash('sha256')
  let [received, reported] = [0, 0]
  for await (const bytes of answer.body) {
    received += bytes.length
    if (Math.max(total, received) > FILE_BYTES_MAX) throw new ModelError('it has more than 2 GiB')
    if (received - reported >= Math.max(STEP_BYTES_MIN, total / 10)) {
      reported = received
      onProgress(`${Math.round(received / 1e6)}${total > 0 ? ` of ${Math.round(total / 1e6)}` : ''} MB`)
    }
    hash.update(bytes)
    yield bytes
  }
  if (sha256 !== undefined && hash.digest('hex') !== sha256) throw new ModelError('its checksum is wrong')
}
