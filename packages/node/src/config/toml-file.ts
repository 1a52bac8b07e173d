import { readInputFile, readTextFile } from '@rollcall/identity/node'
import { parse } from 'smol-toml'

type Document = Readonly<Record<string, unknown>>

/** Parses a file in UTF-8. Its comments may have another encoding. @throws TomlError, or Error like `readTextFile`. */
export const readTomlFile = (path: string): Document => {
  let text: string
  try {
    text = readTextFile(path)
  } catch (error) {
    const document = withLostCharacters(path)
    if (document === undefined || JSON.stringify(document).includes('\uFFFD')) throw error
    return document
  }
  return parse(text)
}

const withLostCharacters = (path: string): Document | undefined => {
  try {
    return parse(new TextDecoder().decode(readInputFile(path)))
  } catch {
    return undefined
  }
}
