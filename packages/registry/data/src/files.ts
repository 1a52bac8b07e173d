/** The small files of a data directory. Commands load this without the store. */
export * from './file-names.ts'
export * from './seed-file.ts'
export * from './trusted-data.ts'
