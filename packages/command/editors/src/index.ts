/** What rollcall does for editors: the bridge, their entries, and the import of their servers. */

export { obstaclesTo } from './connect/in-force.ts'
export { EditorFiles, type Installation } from './connect/layers.ts'
