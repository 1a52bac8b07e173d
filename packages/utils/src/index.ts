export * from './lru-map.ts'
export * from './token-buckets.ts'
export * from './wide-map.ts'
