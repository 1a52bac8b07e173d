import { decodeText, encodingError, readInputFile } from '@rollcall/identity/node'
import { damageIn } from '@rollcall/protocol'
import { parse, TomlError } from 'smol-toml'

type Document = Readonly<Record<string, unknown>>

/** Parses a file. Its comments may have any encoding. @throws TomlError, or Error like `readTextFile`. */
export const readTomlFile = (path: string): Document => parseTomlFile(readInputFile(path), path).document

export const parseTomlFile = (
  bytes: Uint8Array,
  path: string,
): { readonly text: string; readonly document: Document } => {
  const text = decodeText(bytes, { fatal: false })
  if (text === undefined) throw encodingError(path)
  const document = parseText(text)
  if (JSON.stringify(document).includes('\uFFFD')) throw encodingError(path)
  return { text, document }
}

const parseText = (text: string): Document => {
  try {
    return parse(text)
  } catch (cause) {
    const damage = cause instanceof TomlError ? damageIn(text, cause.line) : undefined
    throw damage === undefined ? cause : new Error(damage, { cause })
  }
}
