/** The import as `rollcall dev` uses it. It has an entry of its own, so that `doctor --editor` does not load it. */

export { lacksTools, listedNameOf } from './callable.ts'
export { copyOf, originalOf } from './editors/editor.ts'
export { Draft, Reading } from './found.ts'
export { type Imported, imported } from './import.ts'
export type { KnownTools } from './local-tools.ts'
export { textIfReadable } from './variables.ts'
