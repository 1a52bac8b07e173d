export { createRuntime, type Runtime, type RuntimeInit, type RuntimeInside } from './runtime.ts'
export type { SavedIndex, SavedIndexPart } from './search/saved-index.ts'
export type { RuntimeSettings } from './settings.ts'
