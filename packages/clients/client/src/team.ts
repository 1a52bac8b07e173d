/** What the text of `rollcall team token` allows: acting as the team, and joining its services. */
import { nobleSigner } from '@rollcall/identity'
import {
  type DeveloperId,
  developerIdOf,
  instancesSeed,
  type JsonObject,
  nameProblem,
  parseServiceEvidence,
  parseTeamToken,
  quoteText,
  type Signer,
  serviceIdOf,
  serviceProofJson,
} from '@rollcall/protocol'
import { type CallOptions, type ClientOptions, RollcallClient } from './client.ts'
import { systemClock, systemRandom } from './clock.ts'
import type { RollcallError } from './errors.ts'
import { ServiceOwner } from './service-owner.ts'

type SignerOf = (seed: Uint8Array) => Signer

export class Team {
  readonly name: string
  readonly id: DeveloperId
  /** Signs for the team, as `signer` of a `DeveloperClient` with the same token. */
  readonly signer: Signer
  readonly #signerOf: SignerOf

  /**
   * Returns undefined for a token that carries no key.
   * @throws RangeError if the text is damaged. The message does not contain it.
   */
  static ofToken(text: string, signerOf: SignerOf = nobleSigner): Team | undefined {
    const parsed = parseTeamToken(text.trim())
    if (!parsed.ok) throw new RangeError(parsed.message)
    return parsed.value && new Team(parsed.value.team, signerOf(parsed.value.seed), signerOf)
  }

  private constructor(name: string, signer: Signer, signerOf: SignerOf) {
    this.name = name
    this.id = developerIdOf(signer.publicKey)
    this.signer = signer
    this.#signerOf = signerOf
  }

  /** Returns the options with which an entity registers as an instance of a service of the team. @throws RangeError */
  join(name: string, entityKey: Uint8Array): { readonly serviceProof: JsonObject; readonly teamService: TeamService } {
    const problem = nameProblem(name)
    if (problem !== undefined) throw new RangeError(`invalid name ${quoteText(name)} of a service: ${problem}`)
    const instances = this.#signerOf(instancesSeed(this.signer, name))
    return {
      serviceProof: serviceProofJson({ name, ownerKey: this.signer.publicKey }, instances, entityKey),
      teamService: new TeamService(this.signer, name),
    }
  }
}

/** The service that one program wants to be an instance of. It is created when a node turns out to lack it. */
export class TeamService {
  readonly #team: Signer
  readonly #name: string
  #isStarting = true

  constructor(team: Signer, name: string) {
    this.#team = team
    this.#name = name
  }

  onAdmitted(): void {
    this.#isStarting = false
  }

  /** Returns true if the registration that got this refusal is worth another try. @throws RollcallError */
  async provide({ code, details }: RollcallError, options: ClientOptions, call: CallOptions): Promise<boolean> {
    if (code !== 'service_not_found' && code !== 'secret_revoked') return false
    const removedAtMs = this.#removalIn(details)
    // Running programs would otherwise undo the end of a service or of its key.
    if (!this.#isStarting && (removedAtMs !== undefined || code === 'secret_revoked')) return false
    const { clock = systemClock, random = systemRandom } = options
    const client = new RollcallClient({ ...options, signer: this.#team })
    const owner = new ServiceOwner({ client, signer: this.#team, clock, random, isTeam: async () => true })
    await (code === 'service_not_found'
      ? owner.createForTeam(this.#name, removedAtMs, call)
      : owner.openToTeam(this.#name, call))
    return true
  }

  #removalIn(details: JsonObject | undefined): number | undefined {
    if (typeof details?.removed_ms === 'number') return details.removed_ms
    const [name, { publicKey }] = [this.#name, this.#team]
    const evidence = parseServiceEvidence(details?.service_keys, { id: serviceIdOf(publicKey, name), publicKey, name })
    return evidence?.keys.length === 0 ? evidence.timeMs : undefined
  }
}
