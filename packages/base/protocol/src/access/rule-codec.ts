/** Turns typed rules into the fields that are signed and stored, and back. No other file knows what those fields mean. */

import { parseEntityId } from '../signing/ids.ts'
import { base64, fromBase64 } from '../text/text.ts'
import { TOKEN_SUBJECT, tokenIdIn } from './grant.ts'
import type { RuleDraft, RuleKey, StoredRule } from './rule.ts'
import { ALL_TOOLS, type InForce, type Rule, type RuleName, type ServiceRule } from './rule-types.ts'

const OF_FILE = 'file'
const REVOKED = 'revoked'
/** Cuts the text of a child into pieces that fit into a value. */
const PIECE = /.{1,1000}/g
/** Leads the values of a revocation, because one without any, such as one of release 0.5.0, leaves all successors alone. */
const SPARES_ONLY = 'spares only'

/** Equal for two rules of one kind and service that are about the same thing, whoever has set them. */
export const identityOf = (rule: ServiceRule): string => {
  switch (rule.kind) {
    case 'disable':
      return rule.tools === ALL_TOOLS ? '' : rule.tools
    case 'allow':
      return `${rule.caller} ${rule.tools}`
    case 'watcher':
      return rule.watcher
    case 'limit':
      return rule.list
    case 'guard':
      return `${rule.guard.team}/${rule.guard.service}:${rule.guard.tool}`
  }
}

const ofCluster = (kind: RuleKey['kind'], isOfAdmin: boolean, item: string): RuleKey => ({
  kind,
  team: '',
  service: '',
  isOfAdmin,
  item,
})

/** Three kinds share the stored kind `logout`, which nodes of every release keep and pass on. */
export const storedKeyOf = (rule: Rule | RuleName): RuleKey => {
  switch (rule.kind) {
    case 'approval':
      return ofCluster('approval', true, '')
    case 'approved':
      return { kind: 'approved', team: rule.team, service: rule.service, isOfAdmin: true, item: '' }
    case 'ended_logins':
      return ofCluster('logout', true, rule.subject)
    case 'revoked_token':
      return ofCluster('logout', true, TOKEN_SUBJECT + rule.tokenId)
    case 'unrouted':
      return ofCluster('logout', true, `instance:${rule.instance}@${rule.writtenMs}`)
    case 'account':
      return ofCluster('account', false, rule.account)
    case 'record':
      return ofCluster('record', false, rule.place)
    case 'child':
      return ofCluster('child', false, rule.place)
    default:
      return {
        kind: rule.kind,
        team: rule.team,
        service: rule.service,
        isOfAdmin: rule.isOfAdmin,
        item: identityOf(rule),
      }
  }
}

const contentOf = (rule: Rule): Pick<RuleDraft, 'values' | 'note'> => {
  switch (rule.kind) {
    case 'disable':
      return { values: rule.isOfFile ? [OF_FILE] : [], note: rule.reason }
    case 'allow':
      return { values: rule.isOfFile ? [OF_FILE] : [] }
    case 'watcher':
      return { note: rule.name }
    case 'limit':
      return { values: rule.keptOfTeam }
    case 'approved':
      return { values: rule.fingerprints, note: rule.serviceId }
    case 'revoked_token':
      return { values: rule.spared === undefined ? [] : [SPARES_ONLY, ...rule.spared] }
    case 'account':
      return { values: rule.instances }
    case 'record':
      return { values: rule.texts }
    case 'child':
      return { values: base64(rule.bytes).match(PIECE) ?? [], note: rule.isRevoked ? REVOKED : '' }
    default:
      return {}
  }
}

/** Returns the change that sets a rule. */
export const setRule = (rule: Rule): Required<RuleDraft> => ({
  ...storedKeyOf(rule),
  isOn: true,
  values: [],
  note: '',
  ...contentOf(rule),
})

/** Returns the change that takes a rule back. */
export const endRule = (rule: Rule | RuleName): RuleDraft => ({ ...storedKeyOf(rule), isOn: false })

/** Returns false for a change that takes its rule back. */
export const setsRule = ({ isOn }: RuleDraft): boolean => isOn

const logoutIn = (item: string, values: readonly string[]): Rule => {
  const tokenId = tokenIdIn(item)
  if (tokenId !== undefined) {
    const spared = values.includes(SPARES_ONLY) ? values.filter((value) => value !== SPARES_ONLY) : undefined
    return { kind: 'revoked_token', tokenId, spared }
  }
  const [, text = '', time] = /^instance:(.+)@(\d{1,16})$/.exec(item) ?? []
  const instance = parseEntityId(text)
  return instance ? { kind: 'unrouted', instance, writtenMs: Number(time) } : { kind: 'ended_logins', subject: item }
}

/** Returns the rule that a change is about, also if it takes that rule back. */
export const ruleOf = ({ kind, team, service, isOfAdmin, item, values = [], note = '' }: RuleDraft): Rule => {
  const owner = { team, service, isOfAdmin }
  switch (kind) {
    case 'disable':
      return { kind, ...owner, tools: item || ALL_TOOLS, reason: note, isOfFile: values.includes(OF_FILE) }
    case 'allow': {
      const space = item.indexOf(' ')
      const isOfFile = values.includes(OF_FILE)
      return { kind, ...owner, caller: item.slice(0, space), tools: item.slice(space + 1), isOfFile }
    }
    case 'watcher':
      return { kind, ...owner, watcher: item, name: note }
    case 'limit':
      return { kind, ...owner, list: item === 'watcher' ? 'watcher' : 'allow', keptOfTeam: values }
    case 'guard': {
      // A guard that cannot be read names no service, and so lets no call through.
      const [, guardTeam = '', guardService = '', tool = ''] = /^([^/]*)\/([^:]*):(.*)$/s.exec(item) ?? []
      return { kind, ...owner, guard: { team: guardTeam, service: guardService, tool } }
    }
    case 'approval':
      return { kind }
    case 'approved':
      return { kind, team, service, fingerprints: values, serviceId: note }
    case 'logout':
      return logoutIn(item, values)
    case 'account':
      return { kind, account: item, instances: values }
    case 'record':
      return { kind, place: item, texts: values }
    case 'child':
      return { kind, place: item, bytes: fromBase64(values.join('')) ?? new Uint8Array(), isRevoked: note === REVOKED }
  }
}

/** Returns undefined for a rule that was taken back. */
export const inForceBy = (stored: StoredRule): InForce | undefined =>
  stored.isOn ? { ...ruleOf(stored), timeMs: stored.timeMs } : undefined
