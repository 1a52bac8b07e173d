/** What modules may not do: import the gateway, or judge an entity by its raw status instead of asking the catalog. */
import { codeOnly, linesOf } from './code.ts'
import type { Check, Finding } from './finding.ts'

const GATEWAY = /(?:from|import)\s*\(?'(?:@rollcall\/gateway|[./]+\/gateway\/)/g
/** Other things have a `status` or count suspects: HTTP answers, the JSON of a linked registry, heartbeats, and services. */
const MEMBER = /(?<!\b(?:answer|response|json|beat|counts))(?<![.?])\??\.(?:status|suspect)\b/g
const INDEXED = /(?:\b[a-z]\w*|[)\]])\[['"](?:status|suspect)['"]\]/g
const KEY = /[{,]\s*(?:status|suspect)\s*[,:=}]/g
/** What follows braces that take an object apart: its source, its type, or the rest of a list of parameters. */
const AFTER_PATTERN = /^\s*(?:=(?![=>])|of\b|:\s*[A-Z]|(?:,[^()]*)?\)\s*(?::[^=\n]*)?=>)/
const OF_ANSWER = /^\s*(?:=\s*(?:' +' in )?(?:answer\b|await send\()|:\s*Answer\b)/

/** Returns true if the key at this place is in braces, however deep, that take something other than an HTTP answer apart. */
const isTakenApart = (code: string, from: number): boolean => {
  let depth = 0
  for (let at = from; at < code.length && !(depth === 0 && /[()]/.test(code.charAt(at))); at++) {
    if (code[at] === '{') depth++
    if (code[at] !== '}') continue
    const rest = code.slice(at + 1, at + 200)
    if (depth > 0) depth--
    else if (AFTER_PATTERN.test(rest)) return !OF_ANSWER.test(rest)
    else if (!/^\s*[,}]/.test(rest)) return false
  }
  return false
}

const rawReadsIn = (text: string): number[] => {
  const code = codeOnly(text)
  const keys = [...code.matchAll(KEY)].filter(({ index }) => isTakenApart(code, index + 1))
  return [
    ...linesOf(code, MEMBER),
    ...linesOf(text, INDEXED),
    ...keys.map(({ index }) => code.slice(0, index).split('\n').length),
  ]
}

export const checkModules: Check = (files) => {
  const folders = files.flatMap(({ path, text }) =>
    /^packages\/[^/]+\/[^/]+\/src\/index\.ts$/.test(path) && text.includes('defineModule(')
      ? path.replace('index.ts', '')
      : [],
  )
  return files
    .filter(({ path }) => folders.some((folder) => path.startsWith(folder)))
    .flatMap(({ path, text }): Finding[] => [
      ...linesOf(text, GATEWAY).map((line) => ({ path, line, message: 'imports the gateway; use the host, or http' })),
      ...rawReadsIn(text).map((line) => ({
        path,
        line,
        message: 'reads the raw status or suspect; use core/src/catalog/routes.ts, or statusJson to show them',
      })),
    ])
}
