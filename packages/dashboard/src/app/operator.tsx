/** Sections for operators: the audit log, and actions that need the scope `admin`. */

import { useAction } from './action.tsx'
import { type AuditReport, type Cluster, request, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { removeNode } from './commands.ts'
import { isAdmin, LoginForm } from './login.tsx'
import { Section, Snippets } from './parts.tsx'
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

const DRAIN = { method: 'POST', label: 'Drain this node', outcome: 'Agents are moving to the other nodes.' }
const UNDO_DRAIN = { method: 'DELETE', label: 'Accept agents again', outcome: 'This node accepts agents again.' }

export const Operator = ({ cluster }: { cluster: Cluster }) => {
  const { isRunning, run, result } = useAction()
  const { value: health } = useApi<{ readonly not_ready?: string }>('/health', isRunning)
  const problem = health?.not_ready
  const drain = problem === 'this node is draining' ? UNDO_DRAIN : DRAIN
  const send = (method: string, path: string, outcome: string) =>
    run(async () => {
      await request(path, { method })
      return outcome
    })
  return (
    <Section title="Operator">
      {isAdmin() ? (
        <div class="operator">
          <button
            type="button"
            disabled={isRunning}
            onClick={() => send(drain.method, '/v1/admin/drain', drain.outcome)}
          >
            {drain.label}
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
      <p class="quiet">
        Operators drain this node and forget dead ones. That needs the scope admin, and concerns only this node.{' '}
        <code>rollcall token mint</code> creates a token, and <code>rollcall node forget</code> removes a dead node from
        the lists of all nodes.
      </p>
      <Snippets snippets={cluster.nodes.filter(isDead).map((node) => removeNode(node, NODE_URL))} />
    </Section>
  )
}
