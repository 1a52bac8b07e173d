/** Files of a data directory that no backup contains. */
export const ADMIN_TOKEN_FILE = 'admin-tokens'
export const CLUSTER_KEY_FILE = 'cluster.key'
export const MEMBERSHIP_FILE = 'membership.json'
export const HANDOVER_FILE = 'handover'
