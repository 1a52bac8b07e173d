/** The tools of an agent or a service, and how they changed. */
import type { Received, ToolsSchema } from '@rollcall/answers'
import { useMemo, useState } from 'preact/hooks'
import { type Loaded, useApi } from './api.ts'
import { ArgumentList } from './argument-list.tsx'
import { Tick } from './chosen-tools.tsx'
import { Problem, Section } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { agentPath, Link } from './router.tsx'
import { Some } from './some.tsx'
import { argumentsOf, type Tool } from './tool-arguments.ts'
import { type Change, Changed, INSTRUCTIONS } from './tool-change.tsx'
import { riskOf } from './tool-risk.ts'
import { ago, clockTime, plural } from './words.ts'

type ToolsAnswer = Omit<Received<typeof ToolsSchema>, 'tools'> & { readonly tools: readonly Tool[] }

const pathOf = (id: string): string => `/v1/tools/${encodeURIComponent(id)}`

/** `version` changes when the tools may have changed. They can have 1 MiB, so other events do not load them again. */
export const useTools = (id: string | undefined, version: unknown, query = ''): Loaded<ToolsAnswer> =>
  useApi(id && pathOf(id) + query, version)

export const Tools = ({
  id,
  query,
  version,
  nowMs,
}: {
  id: string
  query?: string
  version: unknown
  nowMs: number
}) => <ToolSections id={id} loaded={useTools(id, version, query)} nowMs={nowMs} />

interface Props {
  readonly id: string
  readonly loaded: Loaded<ToolsAnswer>
  readonly nowMs: number
  /** Returns what keeps a tool from models, such as "disabled". Undefined stands for the instructions. */
  readonly marksOf?: (tool: string | undefined) => readonly string[]
  /** `TEAM/NAME` of a callable service, whose tools the visitor can then tick. */
  readonly offeredAs?: string | undefined
}

export const ToolSections = ({ id, loaded, nowMs, marksOf = () => [], offeredAs }: Props) => {
  const [path, { value, error }] = [pathOf(id), loaded]
  const [chosen, choose] = useState<string>()
  if (value === undefined) return error === undefined ? null : <Problem error={error} />
  const { tools, instructions, versions, signatures, refused } = value
  if (tools.length === 0 && instructions === undefined && versions.length < 2) return null
  const at = Math.max(
    0,
    versions.slice(0, -1).findIndex((one) => one.at === chosen),
  )
  const [to, from] = versions.slice(at)
  return (
    <>
      {value.disagree ? <Variants path={path} variants={value.variants} /> : null}
      <Section title="Tools" note={String(tools.length)}>
        <Some
          items={[...tools, ...(instructions === undefined ? [] : [{ name: INSTRUCTIONS, description: instructions }])]}
          show={(tool) => {
            const place = tools.indexOf(tool)
            const name = place < 0 ? undefined : tool.name
            const refusal = refused?.find((one) => one.name === name)?.reason
            const isCallable = offeredAs !== undefined && name !== undefined && refused !== undefined && !refusal
            return (
              <ToolItem
                key={name}
                tool={tool}
                signature={signatures?.[place]}
                marks={marksOf(name)}
                refusal={refusal}
                item={isCallable ? `${offeredAs}:${name}` : undefined}
              />
            )
          }}
        />
      </Section>
      {to === undefined || from === undefined ? null : (
        <Section title="Changes of tools" note={ago(to.at, nowMs)}>
          <select
            aria-label="Change to show"
            value={to.at}
            onChange={({ currentTarget }) => choose(currentTarget.value)}
          >
            {versions.slice(0, -1).map((one) => (
              <option key={one.at} value={one.at}>
                {clockTime(one.at, nowMs)}, {plural(one.count, 'tool')}, {one.hash.slice(0, 8)}
              </option>
            ))}
          </select>
          <Diff path={path} from={from.hash} to={to.hash} />
        </Section>
      )}
    </>
  )
}

interface ItemProps {
  readonly tool: Tool
  readonly signature: string | undefined
  readonly marks: readonly string[]
  /** Why the visitor may not call this tool, although it may call others. */
  readonly refusal: string | undefined
  /** Its text in a selection, if the visitor may call it. */
  readonly item: string | undefined
}

const ToolItem = ({ tool, signature = '', marks, refusal, item }: ItemProps) => {
  const [isOpen, setIsOpen] = useState(false)
  const all = useMemo(() => argumentsOf(tool), [tool.inputSchema])
  return (
    <>
      {all.length === 0 ? null : (
        <button type="button" class="unfold" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
          {plural(all.length, 'argument')}
        </button>
      )}
      {item === undefined ? null : <Tick item={item} />}
      <b class="mono">
        <Revealed text={tool.name} />
      </b>
      {/* A signature shortens a long name and blanks some characters, and the whole name must show. */}
      <code>{signature.startsWith(tool.name) ? <Revealed text={signature.slice(tool.name.length)} /> : null}</code>{' '}
      {riskOf(tool) === 'destructive' ? <span class="tag">destructive</span> : null}
      {(marks.length === 0 && refusal !== undefined ? ['refused'] : marks).map((mark) => (
        <span key={mark} class="tag warning">
          {mark}
        </span>
      ))}
      <p>
        <Revealed text={tool.description ?? ''} />
      </p>
      {refusal === undefined ? null : (
        <p class="refusal">
          You cannot call it: <Revealed text={refusal} />.
        </p>
      )}
      {isOpen ? <ArgumentList all={all} /> : null}
    </>
  )
}

const Variants = ({ path, variants }: { path: string; variants: ToolsAnswer['variants'] }) => {
  const [compared, compare] = useState<string>()
  const [common] = variants
  return (
    <Section title="The instances disagree about their tools">
      <ul class="problem variants">
        {variants.map(({ hash, count, instances: [first = ''], instances_total: total }) => (
          <li key={hash}>
            <Link href={agentPath(first)}>{plural(total, 'instance')}</Link> with {plural(count, 'tool')},{' '}
            <code>{hash.slice(0, 8)}</code>{' '}
            {hash === common?.hash ? null : (
              <button type="button" onClick={() => compare(hash)}>
                Compare with the first
              </button>
            )}
          </li>
        ))}
      </ul>
      {common === undefined || compared === undefined || !variants.some(({ hash }) => hash === compared) ? null : (
        <Diff path={path} from={common.hash} to={compared} />
      )}
    </Section>
  )
}

const Diff = ({ path, from, to }: { path: string; from: string; to: string }) => {
  const { value, error } = useApi<{ readonly changes: readonly Change[] }>(`${path}/diff?from=${from}&to=${to}`)
  if (error !== undefined) return <Problem error={error} />
  return value === undefined ? null : <Some items={value.changes} show={(change) => <Changed {...change} />} />
}
