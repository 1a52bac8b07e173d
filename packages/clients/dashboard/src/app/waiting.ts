/** Loads what waits for approval. */
import type { ApprovalsSchema, Received } from '@rollcall/answers'
import { useMemo, useState } from 'preact/hooks'
import { type Loaded, recall, useApi } from './api.ts'
import { useNow } from './parts.tsx'

export type Approvals = Received<typeof ApprovalsSchema>
export type Definition = NonNullable<Approvals['services'][number]['definitions']>[number]

export interface Waiting extends Loaded<Approvals> {
  readonly reload: () => void
}

/** An approval by somebody else has no event. The differences can be large, so they load rarely. */
const REFRESH_MS = 30_000

/**
 * Returns no answer from an earlier visit, because the page holds on to the first one that it shows.
 * @param service is empty for the list of all services, which has no definitions.
 */
export const useWaiting = (service: string | undefined, version: unknown): Waiting => {
  const path = service === undefined ? undefined : `/v1/approvals${service && `?${new URLSearchParams({ service })}`}`
  const [round, setRound] = useState(0)
  const earlier = useMemo(() => path && recall(path), [path])
  const { value, ...rest } = useApi<Approvals>(path, `${version} ${round} ${Math.floor(useNow() / REFRESH_MS)}`)
  return { ...rest, ...(value && value !== earlier && { value }), reload: () => setRound((last) => last + 1) }
}

export const definitionsIn = (answer: Approvals | undefined): readonly Definition[] =>
  answer?.services[0]?.definitions ?? []
