import type { Readable } from 'node:stream'

/** Returns undefined for a larger body, and ends it. Rejects if the body breaks off. */
export const readUpTo = async (body: Readable, bytesMax: number): Promise<Buffer | undefined> => {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > bytesMax) return undefined
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
