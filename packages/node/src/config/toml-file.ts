import { decodeLossyText, decodeText, encodingError, readInputFile } from '@rollcall/identity/node'
import { parse } from 'smol-toml'

type Document = Readonly<Record<string, unknown>>

/** Parses a file. Its comments may have any encoding. @throws TomlError, or Error like `readTextFile`. */
export const readTomlFile = (path: string): Document => parseTomlFile(readInputFile(path), path)

export const parseTomlFile = (bytes: Uint8Array, path: string): Document => {
  const text = decodeText(bytes)
  if (text !== undefined) return parse(text)
  const document = withLostCharacters(bytes)
  if (document === undefined || JSON.stringify(document).includes('\uFFFD')) throw encodingError(path)
  return document
}

const withLostCharacters = (bytes: Uint8Array): Document | undefined => {
  try {
    return parse(decodeLossyText(bytes))
  } catch {
    return undefined
  }
}
