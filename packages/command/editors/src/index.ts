/** What rollcall does for editors: the bridge, their entries, and the import of their servers. */

export { installationOf, parseEditor } from './connect/editor-argument.ts'
export { obstaclesTo } from './connect/in-force.ts'
export { EditorFiles, type Installation } from './connect/layers.ts'
export { lacksTools, listedNameOf } from './import/callable.ts'
export { copyOf, originalOf } from './import/editors/editor.ts'
export { Draft, Reading } from './import/found.ts'
export { type Imported, imported } from './import/import.ts'
export type { KnownTools } from './import/local-tools.ts'
export { textIfReadable } from './import/variables.ts'
