/**
 * Decides who is reached under the name of a service without a handle: one service, or the entities without a service whose
 * names give the same DNS label (O6). The result depends only on the entries.
 */
import { type Entry, slugOf } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'
import { type Claimant, compareClaims, earliest } from './claims.ts'
import { isImplied } from './implied.ts'

export interface Contest {
  /** The service that holds the name, or the earliest of the entities that do. */
  readonly holder: Claimant
  /** The earliest claim of another owner that is older than the holding service. It takes over if the owner's entities go. */
  readonly next: Claimant | undefined
}

export class BareNames {
  readonly #entries: () => Iterable<{ readonly entry: Entry }>
  /** Exists from the first service on, so that a registry without services pays nothing. Most labels have one claimant. */
  #claimants: WideMap<string, Claimant | Set<Claimant>> | undefined
  readonly #decided = new Map<string, Contest>()

  constructor(entries: () => Iterable<{ readonly entry: Entry }>) {
    this.#entries = entries
  }

  add(entry: Entry): void {
    if (entry.kind === 'service' && this.#claimants === undefined) {
      this.#claimants = new WideMap()
      for (const other of this.#entries()) this.add(other.entry)
    }
    if (this.#claimants === undefined || !isClaimant(entry)) return
    const label = slugOf(entry.name)
    const known = this.#claimants.get(label) ?? entry
    if (known instanceof Set) known.add(entry)
    else this.#claimants.set(label, known === entry ? entry : new Set([known, entry]))
    this.#decided.delete(label)
  }

  remove(entry: Entry): void {
    if (this.#claimants === undefined || !isClaimant(entry)) return
    const label = slugOf(entry.name)
    const known = this.#claimants.get(label)
    if (known === entry || (known instanceof Set && known.delete(entry) && known.size === 0))
      this.#claimants.delete(label)
    this.#decided.delete(label)
  }

  /** Returns undefined if nobody claims the label, or if no service was ever created. */
  contestFor(label: string): Contest | undefined {
    const known = this.#claimants?.get(label)
    if (!(known instanceof Set)) return known && { holder: known, next: undefined }
    const contest = this.#decided.get(label) ?? decide([...known])
    if (contest !== undefined) this.#decided.set(label, contest)
    return contest
  }
}

const isClaimant = (entry: Entry): entry is Claimant => entry.kind === 'service' || isImplied(entry)

const decide = (claimants: readonly Claimant[]): Contest | undefined => {
  const first = earliest(claimants)
  if (first === undefined) return undefined
  const holder =
    claimants.find(({ kind, developerId }) => kind === 'service' && developerId === first.developerId) ?? first
  const older = claimants.filter((one) => one.developerId !== holder.developerId && compareClaims(one, holder) < 0)
  return { holder, next: earliest(older) }
}
