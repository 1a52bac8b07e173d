/** The caller of the registry. */
export interface Principal {
  /** Principals with the same id see the same entities. */
  readonly id: string
  /** `admin` allows all operator requests, `read` only those that change nothing and copy no data: the metrics. */
  readonly scope: 'admin' | 'read' | 'none'
}

/** A caller without a valid token. */
export const ANONYMOUS: Principal = { id: 'anonymous', scope: 'none' }
