import type { FollowedImport } from './followed-import.ts'

export interface ClusterOptions {
  readonly nodes: number
  readonly agents: number
  /** The agents are the services of the shop instead of numbered ones. */
  readonly hasShop: boolean
  /** Instances of the demo service. */
  readonly instances: number
  readonly data: string
  readonly fresh?: boolean
  readonly httpPort: number
  readonly meshPort: number
  readonly fast?: boolean
  readonly open: boolean
  /** The imported servers run, and are callable. */
  readonly start?: boolean
  /** Paths of the files of editors. */
  readonly import?: readonly string[]
  readonly followed?: FollowedImport | undefined
}
