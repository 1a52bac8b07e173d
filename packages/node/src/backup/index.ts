/** Creates, inspects and restores backups of a node. */
export { checkStore, type StoreReport } from '../migration/check-store.ts'
export * from './backup-error.ts'
export { type BackupHeader, type BackupPart, backupHeader, decodeBackup, encodeBackup, type Pair } from './format.ts'
export { type BackupSummary, inspectBackup } from './inspect-backup.ts'
export * from './make-backup.ts'
export * from './restore-backup.ts'
