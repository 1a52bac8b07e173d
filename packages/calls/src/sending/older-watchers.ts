/** Adapts the two formats of watchers before release 0.5, which know neither envelopes nor frames (R9a). */
import {
  asOneLine,
  type CallEnvelope,
  calledTool,
  isJsonObject,
  progressIn,
  resultFrame,
  textAt,
  traceIn,
  withTextAt,
} from '@rollcall/protocol'
import { type FrameFormat, frameIn } from './frames.ts'

interface OlderRequest {
  readonly path: string
  readonly text: string
  readonly frameOf: FrameFormat
}

const ofOwnAddress: FrameFormat = (line) =>
  frameIn(line, typeof line.value.text === 'string' ? Buffer.from(line.value.text) : undefined)

const ofCallTool: FrameFormat = ({ text, value: { result, ...notes } }) => {
  if (!isJsonObject(result)) return { progress: progressIn(notes) }
  // Such a watcher does not compare holders, but the one that replaces it does.
  const holder = notes.new_session === true ? 'older' : undefined
  const frame = resultFrame({ text: asOneLine(textAt(text, 'result') ?? ''), value: result, notes }, holder)
  return { ...frame, body: Buffer.from(frame.body) }
}

export const forOlderWatcher = ({ session, message, ...fields }: CallEnvelope): OlderRequest => {
  if (session.kind === 'client') {
    const text = `${JSON.stringify({ ...fields, session: session.id })}\n${message?.text ?? ''}`
    return { path: '/mcp', text, frameOf: ofOwnAddress }
  }
  const { permit, headers, verb: _, ...common } = fields
  const { name: window, isModel, definition, onlyReads } = session
  const asked = { tool: calledTool(message) ?? '', uri: message?.params.uri, trace: traceIn(headers) }
  const isApproved = permit?.approved !== undefined
  const text = JSON.stringify({ ...common, ...asked, window, isModel, definition, onlyReads, isApproved })
  const values = textAt(message?.text ?? '', 'params', 'arguments') ?? '{}'
  return { path: '/call', text: withTextAt(text, ['arguments'], values), frameOf: ofCallTool }
}
