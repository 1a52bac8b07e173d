/** Decides whether a filter asks for a line. People paste what the dashboard has printed, so each printed form counts. */
import { foldText, revealed } from '@rollcall/protocol'
import { kindOfOutcome, namesOfCaller, outcomeText, tokenSubjectIn } from '@rollcall/utils'
import type { Filter, Line } from './line.ts'

/** A page spells out hidden characters, and shows a run of spaces as one. */
const printed = (text: string): string => revealed(text).replace(/\s+/g, ' ').trim()

const isTool = ({ service, tool }: Line, text: string): boolean =>
  text === tool || [tool, `${service}:${tool}`].map(printed).includes(printed(text))

const isCaller = (line: Line, text: string): boolean => {
  const wanted = foldText(printed(text))
  return (
    foldText(line.note) === foldText(text) || namesOfCaller(line).some((name) => foldText(printed(name)) === wanted)
  )
}

const hasOutcome = ({ outcome = 'unfinished', refusal, guard }: Line, text: string): boolean =>
  [
    outcome,
    outcomeText({ outcome, ...(guard && { guard }) }),
    kindOfOutcome(outcome),
    refusal,
    `${outcome}_${refusal}`,
  ].includes(text)

/** A log has far more lines than tools or callers, so each of those is compared once. */
const remembered = (keyOf: (line: Line) => string, test: (line: Line) => boolean): ((line: Line) => boolean) => {
  const known = new Map<string, boolean>()
  return (line) => known.getOrInsertComputed(keyOf(line), () => test(line))
}

export const matcherOf = ({
  team,
  name,
  tool,
  subject,
  note,
  outcome,
  requestId,
  reader,
}: Filter): ((line: Line) => boolean) => {
  const hasTool = remembered(
    (line) => `${line.service}\n${line.tool}`,
    (line) => isTool(line, tool ?? ''),
  )
  const hasCaller = remembered(
    (line) => `${line.subject}\n${line.note}`,
    (line) => isCaller(line, note ?? ''),
  )
  return (line) =>
    (subject ?? line.subject) === line.subject &&
    (requestId ?? line.requestId) === line.requestId &&
    (reader === undefined || line.subject === reader.subject || reader.teams.includes(line.team)) &&
    (team === undefined || line.team === team) &&
    (name === undefined || foldText(line.service) === foldText(name)) &&
    (outcome === undefined || hasOutcome(line, outcome)) &&
    (tool === undefined || hasTool(line)) &&
    (note === undefined || hasCaller(line))
}

/** An issuer need not be a URL. A name such as "C# bot" is no subject, nor is a name with its id in parentheses. */
const SUBJECT = /^(?:token:\S+|cluster key)$|^(?!.* \(.+\)$).*\S#\S/is

/** A subject is never compared with names, because a person could choose the subject of another as their name. */
export const callerFilter = (text: string): Pick<Filter, 'subject' | 'note'> => {
  const subject = tokenSubjectIn(text) ?? (SUBJECT.test(text) ? text : undefined)
  if (subject !== undefined) return { subject }
  return text === '' ? {} : { note: text }
}
