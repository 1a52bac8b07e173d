/** All that rollcall knows about editors, for the command and the dashboard. */

export type { Disabled, Editor, EditorClient, Layer, Machine, Place, Rules, Syntax } from './editor.ts'
export * from './entry.ts'
export { EDITOR_NAMES, EDITORS, type EditorName } from './list.ts'
export { deny } from './patterns.ts'
export { TOKEN_VARIABLE } from './shared.ts'
export { REACHING, spelled, URL_MEMBERS } from './spellings.ts'
export { objectIn, objectsIn, textIn, wordsIn } from './values.ts'
