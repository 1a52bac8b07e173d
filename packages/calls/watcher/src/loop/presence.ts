/** The entity that a watcher has for itself. It vouches for the entries, so that nodes can tell its end from theirs. */
import { basename, isAbsolute } from 'node:path'
import { CLIENT_VERSION } from '@rollcall/client'
import { cutText, ID_LABEL, LIMITS, WATCHER_CATEGORY } from '@rollcall/protocol'
import { NOT_DESCRIBED } from '../probes/description.ts'
import type { OptionNames } from '../target.ts'
import type { FleetKeys } from './fleet-keys.ts'
import { Publisher } from './publisher.ts'
import type { Shared } from './shared.ts'

const SOURCES_CHARS_MAX = 200

const NO_OPTIONS: OptionNames = { name: '', path: '', check: '', headers: '', env: '', wholeUrl: '', privateTools: '' }

export class Presence {
  readonly publisher: Publisher
  /** False while the registry would take the silence of the entries for their failure. */
  isUnderstood = false

  constructor(keys: FleetKeys, sources: readonly string[], shared: Shared) {
    const fields = {
      // Below a developer, the name must differ from those of the entries and of other watchers.
      name: `watcher ${cutText(keys.name, LIMITS.nameCharsMax - 20)} ${keys.mark.slice(0, 6)}`,
      entity_url: '',
      category: WATCHER_CATEGORY,
      // Folders and the address of an API server are nobody else's business.
      summary: cutText(
        sources.map((name) => (isAbsolute(name) ? basename(name) : name.replace(/ (?:at|of) .*/s, ''))).join(', '),
        SOURCES_CHARS_MAX,
      ),
      version: CLIENT_VERSION,
      observed_by: keys.name,
      watcher_proof: keys.lastingProof(),
      labels: { [ID_LABEL]: keys.mark },
    }
    let owner = shared.teams.own
    this.publisher = new Publisher({ ...keys.ownRules, fieldsOf: async () => fields }, shared, {
      target: () => ({ name: keys.name, id: '', fields, headers: {}, warnings: [], optionNames: NO_OPTIONS }),
      described: () => NOT_DESCRIBED,
      isUp: () => true,
      isStopped: () => false,
      verdict: () => undefined,
      health: () => undefined,
      onWritten: ({ entity }) => {
        this.isUnderstood = entity.state !== undefined
      },
      // The entries report the same refusals.
      warn: () => undefined,
      // The other teams need this entity after its own team, or that team's token, has ended.
      onDenied: () => {
        const next = shared.teams.after(owner)
        owner = next ?? owner
        return next && keys.ownUnder(next)
      },
    })
    this.publisher.write()
  }
}
