/** Sections for operators: the audit log, and actions that need the scope `admin`. */

import { useAction } from './action.tsx'
import { type AuditReport, type Cluster, request, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { removeNode } from './commands.ts'
import { isAdmin, LoginForm } from './login.tsx'
import { Section, Snippets } from './parts.tsx'
import { useQuestion } from './question.tsx'
import { auditText, isDead, isJoining, nodeName } from './words.ts'

/** The node reads its whole log to answer. */
const VERIFY_MS = 120_000

export const Audit = ({ cluster }: { cluster: Cluster }) => {
  const { isRunning, run, result } = useAction()
  const verify = async (): Promise<string> => {
    const signal = AbortSignal.timeout(VERIFY_MS)
    return auditText(await request<AuditReport>('/v1/audit/verify', { signal }), cluster)
  }
  return (
    <Section title="Audit log">
      <p class="quiet">
        Each node links every change to the one before by a hash. The other nodes keep some of those hashes, so a
        rewrite shows.
      </p>
      <button type="button" disabled={isRunning} onClick={() => run(verify)}>
        Verify the log of this node
      </button>
      {result}
    </Section>
  )
}

const DRAIN_PATH = '/v1/admin/drain'

export const Operator = ({ cluster }: { cluster: Cluster }) => {
  const { isRunning, run, result } = useAction()
  const { value: health } = useApi<{ readonly not_ready?: string }>('/health', isRunning)
  const problem = health?.not_ready
  const isDraining = problem === 'this node is draining'
  const { ask, dialog } = useQuestion()
  const send = (method: string, path: string, outcome: string) =>
    run(async () => {
      await request(path, { method })
      return outcome
    })
  const self = cluster.nodes.find((node) => node.self)
  const drain = (): void =>
    ask({
      title: `Drain ${self === undefined ? 'this node' : nodeName(self)}?`,
      text: 'It stops being ready, and its agents and watchers must move to other nodes. If there is none, they go offline.',
      yes: 'Drain it',
      onYes: () => send('POST', DRAIN_PATH, 'Agents are moving to the other nodes.'),
    })
  const undoDrain = (): void => send('DELETE', DRAIN_PATH, 'This node accepts agents again.')
  return (
    <Section title="Operator">
      {isAdmin() ? (
        <div class="operator">
          <button type="button" disabled={isRunning} onClick={isDraining ? undoDrain : drain}>
            {isDraining ? 'Accept agents again' : 'Drain this node'}
          </button>
          {cluster.nodes.filter(isDead).map((node) => (
            <button
              key={node.node_id}
              type="button"
              disabled={isRunning}
              onClick={() =>
                send('DELETE', `/v1/cluster/nodes/${node.node_id}`, `This node no longer lists ${nodeName(node)}.`)
              }
            >
              Forget {nodeName(node)}
            </button>
          ))}
        </div>
      ) : (
        <LoginForm label="Admin token" />
      )}
      {/* The top of the page explains why a joining node is not ready. */}
      {problem === undefined || isJoining(cluster) ? null : <p>Not ready: {problem}.</p>}
      {result}
      {dialog}
      <p class="quiet">
        Operators drain this node and forget dead ones. That needs the scope admin, and concerns only this node.{' '}
        <code>rollcall token mint</code> creates a token, and <code>rollcall node forget</code> removes a dead node from
        the lists of all nodes.
      </p>
      <Snippets snippets={cluster.nodes.filter(isDead).map((node) => removeNode(node, NODE_URL))} />
    </Section>
  )
}
