/** How calls are named for people. The dashboard prints these words, and the filters of the log find them again. */

interface Actor {
  readonly subject: string
  readonly note: string
}

/** The whole id of a token. */
const ID_CHARS = 12

/** Returns the subject without its issuer, or the id of a token. */
const idOf = (subject: string): string => subject.replace(/^(?:token:|[^#]*#)/, '')

const shortId = (subject: string): string =>
  (subject.startsWith('token:') ? 'token ' : '') + idOf(subject).slice(0, ID_CHARS)

/** "laptop-7 (token 3fa9c2d107be)". Two callers can have the same note, so the start of the id stays. */
export const callerText = ({ subject, note }: Actor): string => {
  if (note !== '') return `${note} (${shortId(subject)})`
  return subject.startsWith('token:') ? shortId(subject) : idOf(subject)
}

/** Returns `callerText`, and each part of it that somebody may copy alone. */
export const namesOfCaller = (actor: Actor): readonly string[] => {
  const id = idOf(actor.subject)
  return [callerText(actor), actor.note, actor.subject, shortId(actor.subject), id, id.slice(0, ID_CHARS)]
}

/** Returns the subject if this is what `callerText` says of a token. */
export const tokenSubjectIn = (text: string): string | undefined => {
  const id = /(?:^|\()token ([0-9a-f]{12})\)?$/.exec(text)?.[1]
  return id && `token:${id}`
}

/** The code of a call whose guard gave no verdict, such as `agent_offline`, is about the guard, and not about the called service. */
export const outcomeText = ({
  outcome,
  guard,
}: {
  readonly outcome: string
  readonly guard?: { readonly verdict: string }
}): string => (guard?.verdict === 'failed' && outcome !== 'canceled' ? 'guard_failed' : outcome)

/** A refusal is a rule at work, and no failure. */
export const kindOfOutcome = (outcome: string): 'ok' | 'refused' | 'failed' | 'unfinished' => {
  if (outcome === 'ok' || outcome === 'resumable' || outcome === 'continued') return 'ok'
  if (outcome === 'unfinished') return outcome
  return outcome === 'forbidden' ? 'refused' : 'failed'
}
