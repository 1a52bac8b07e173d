/**
 * The differences that we intend. Each gets a fact that differs, with its values `direct` and `through` an entrance, and `explains` it
 * only if the second value is what the reason says. Any other difference is a fault.
 */
import { isDeepStrictEqual as isSame } from 'node:util'

const ONLY_TOOLS_CHANGED = ['notifications/tools/list_changed']

/** The words of a failed call, whether it is an error of the protocol or a failed result. */
const failureIn = ({ error, result }) => error?.message ?? (result.isError ? result.content[0].text : '')

/** Before 2026-07-28, structured content had to be an object, so servers put any other into the member `result`. */
const unwrapped = ({ structuredContent: value = null, ...rest }) => [
  rest,
  value?.result === undefined ? value : value.result,
]
const unwrappedSchema = (schema = null) =>
  JSON.parse(JSON.stringify(schema?.properties?.result ?? schema).replaceAll('#/properties/result', '#'))

export const INTENDED = [
  {
    reason: 'Windows share a session if the server is shared, or if nothing tells them apart.',
    explains: ({ kind, through, entrance, habits }) =>
      (kind === 'state' ? through === 'production' : kind === 'process left' && through) &&
      (habits.isShared || entrance.isApi || (habits.client === '2026-07-28' && !entrance.isBridge)),
  },
  {
    reason: 'Questions and logs pass only at the own address, and only if it is certain whose they are.',
    explains: ({ kind, through, tool, entrance, habits }) => {
      const isCertain = !habits.isShared || (kind === 'logs' && habits.transport === 'http')
      if (entrance.isOwnAddress && isCertain) return false
      if (tool?.step !== 'question') return kind === 'logs' && isSame(through, [])
      if (kind === 'outcome') return /input|capabilit/.test(failureIn(through))
      return ['questions', 'runs'].includes(kind) && isSame(through, [])
    },
  },
  {
    reason: 'Resources, prompts, views and extensions pass only at the own address, and only if the owner offers them.',
    explains: ({ kind, through, entrance, habits }) => {
      if (entrance.isOwnAddress && habits.offersResources) return false
      if (kind === 'offer') return isSame({ extensions: {}, ...through }, { extensions: {} })
      if (kind === 'resource') return failureIn(through).includes('offers only its tools')
      return kind === 'changes' ? isSame(through, ONLY_TOOLS_CHANGED) : kind === 'view' && through === undefined
    },
  },
  {
    reason: 'An older client cannot subscribe to a resource of a shared server that speaks 2026-07-28.',
    explains: ({ kind, direct, through, habits }) => {
      if (!habits.isShared || habits.revisions !== 'both' || habits.client === '2026-07-28') return false
      if (kind === 'offer') return isSame(through, { ...direct, resources: { listChanged: true } })
      return kind === 'changes' && isSame(through, ONLY_TOOLS_CHANGED)
    },
  },
  {
    reason: 'A selection lists no output schema, and gives each input schema the member `properties`.',
    explains: ({ kind, direct, through, entrance }) => {
      if (!entrance.isSelection) return false
      if (kind !== 'definition') return kind === 'output schema' && through === undefined
      return isSame(through, { ...direct, inputSchema: { properties: {}, ...direct.inputSchema } })
    },
  },
  {
    reason:
      'Away from the own address, the watcher chooses the revision, and so whether structured content is wrapped.',
    explains: ({ kind, direct, through, entrance, habits }) => {
      if (entrance.isOwnAddress || habits.revisions !== 'both') return false
      if (kind === 'output schema') return isSame(unwrappedSchema(through), unwrappedSchema(direct))
      return (
        kind === 'outcome' &&
        direct.result &&
        through.result &&
        isSame(unwrapped(through.result), unwrapped(direct.result))
      )
    },
  },
  {
    reason: 'An error that cannot be passed on as it is gets quoted in one of ours.',
    explains: ({ kind, direct, through, entrance, habits }) => {
      if (kind === 'turn')
        return (
          direct.state === 'error' &&
          ['error', 'failed'].includes(through.state) &&
          through.words.includes(direct.words)
        )
      if (kind !== 'outcome' || direct.error === undefined) return false
      const { code, message, data } = direct.error
      if (data?.status === undefined)
        return !entrance.isOwnAddress && failureIn(through).includes(`${code}: ${message}`)
      const passesStatus = entrance.isOwnAddress && !entrance.isBridge && !habits.isShared
      return !passesStatus && failureIn(through).includes(`${data.status}: ${data.text}`)
    },
  },
  {
    reason: 'A crash is reported as a call that may have run.',
    explains: ({ kind, through, tool }) =>
      kind === 'outcome' &&
      tool.ending === 'crash' &&
      failureIn(through).startsWith('call_interrupted: the call may have run'),
  },
]
