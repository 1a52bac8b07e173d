/** Checks of the language in comments and documents, as CONTRIBUTING.md describes it. */

import type { RepoFile } from '../../scripts/repo.ts'
import { linesOf } from './code.ts'
import { type Finding, isCode } from './finding.ts'

/** A tilde in a word is removed, so that this file does not contain the words. */
const BANNED = ['an~ew', 'be~ars', 'who~ever', 'men~ded', 'me~nd', 'he~ed', 'he~eds'].map((word) =>
  word.replace('~', ''),
)
const QUESTIONS = ['What', 'Who', 'Whether', 'Which', 'Where', 'Why', 'How']
/** Largest share of doc comments that may begin with a question word. Comparable projects have 0.2 to 4 %. */
const QUESTIONS_SHARE_MAX = 0.01

const isProse = (path: string): boolean => isCode(path) || /\.(?:md|json|toml|html|css|yml)$/.test(path)

/** Words that readers outside the project do not use. */
export function bannedWords(files: readonly RepoFile[]): Finding[] {
  const pattern = new RegExp(`\\b(?:${BANNED.join('|')})\\b`, 'gi')
  return files
    .filter(({ path }) => isProse(path) && path !== 'package-lock.json' && !path.startsWith('test/releases/config/'))
    .flatMap(({ path, text }) =>
      linesOf(text, pattern).map((line) => ({ path, line, message: 'use the standard term (CONTRIBUTING.md)' })),
    )
}

/** Doc comments that begin with a question word, if there are too many of them. */
export function questionComments(files: readonly RepoFile[]): Finding[] {
  const code = files.filter(({ path }) => isCode(path))
  const count = code.reduce((sum, { text }) => sum + linesOf(text, /\/\*\*(?!\/)/g).length, 0)
  const pattern = new RegExp(`/\\*\\*[\\s*]*(?:${QUESTIONS.join('|')})\\b`, 'g')
  const found = code.flatMap(({ path, text }) =>
    linesOf(text, pattern).map((line) => ({ path, line, message: 'begin the comment with a verb or with the thing' })),
  )
  return found.length < count * QUESTIONS_SHARE_MAX ? [] : found
}

/** Documents named in code that the repository does not have. */
export function missingDocuments(files: readonly RepoFile[]): Finding[] {
  const names = new Set(files.map(({ path }) => path.split('/').at(-1)))
  return files
    .filter(({ path }) => isCode(path))
    .flatMap(({ path, text }) =>
      [...text.matchAll(/(?<![\w*$}'"`/.-])(?:[\w-]+\/)*([\w-]+\.md)\b/g)]
        .filter(([, name]) => !names.has(name))
        .map((match) => ({
          path,
          line: text.slice(0, match.index).split('\n').length,
          message: `there is no document ${match[1]}`,
        })),
    )
}
